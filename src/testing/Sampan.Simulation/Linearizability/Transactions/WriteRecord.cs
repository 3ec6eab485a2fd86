namespace Sampan.Linearizability.Transactions;

/// <summary>
/// A write: its transaction, the transaction's outcome, and whether it is the transaction's last write of the key.
/// </summary>
internal readonly record struct WriteRecord(int Transaction, OperationOutcome Outcome, bool IsLast);
