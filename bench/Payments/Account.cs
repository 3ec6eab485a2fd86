namespace Payments;

/// <summary>A row of the table <c>Accounts</c>.</summary>
public sealed class Account
{
    public int Id { get; init; }

    public long Balance { get; set; }
}
