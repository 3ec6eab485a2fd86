namespace Sampan.SqlTransactions;

/// <summary>The primary key of a row in <c>sampan_inbox</c>.</summary>
/// <param name="Id">The column <c>saga</c>.</param>
/// <param name="Step">The column <c>step</c>.</param>
internal sealed record InboxRow(string Id, string Step)
{
    /// <summary>
    /// The row whose state is the JSON of this row's result. Unlike a new column, a row needs neither a migration nor
    /// further rights.
    /// </summary>
    public InboxRow ResultRow() => this with { Step = $"{Step}/result" };

    /// <summary>The row whose state is the <see cref="Inbox.InboxOwner"/> of this row.</summary>
    public InboxRow OwnerRow() => this with { Step = $"{Step}/owner" };
}
