using System.Data.Common;

namespace Sampan.SqlTransactions;

/// <summary>The transaction of one attempt. Disposing it without a commit rolls it back.</summary>
internal abstract class SqlSession(DbTransaction transaction) : IAsyncDisposable
{
    /// <summary>The error for code that has ended its transaction.</summary>
    public const string EndedByCode = "Transactional code must not commit, roll back or dispose its transaction. "
        + "Sampan commits it when the code returns. To roll back, throw an exception or return a refusal.";

    /// <summary>The transaction.</summary>
    public DbTransaction Transaction => transaction;

    /// <summary>Stores the changes that the code has not saved itself.</summary>
    public virtual Task SaveAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>Commits. A cancellation would only make the outcome unknown, so there is none.</summary>
    public virtual Task CommitAsync() => transaction.CommitAsync(CancellationToken.None);

    /// <inheritdoc/>
    public virtual ValueTask DisposeAsync() => transaction.DisposeAsync();
}
