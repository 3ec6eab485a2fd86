namespace Sampan.Linearizability.Transactions;

/// <summary>The kind of a transaction's step.</summary>
internal enum TransactionAction
{
    /// <summary>Reads a whole list.</summary>
    ReadList,

    /// <summary>Appends one element to a list.</summary>
    Append,
}
