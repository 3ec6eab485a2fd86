namespace Sampan.Mvcc;

/// <summary>Whether an operation at a revision is possible.</summary>
internal enum MvccStatus : byte
{
    /// <summary>The operation succeeded.</summary>
    Ok = 0,

    /// <summary>The revision was compacted.</summary>
    Compacted = 1,

    /// <summary>The revision does not exist yet.</summary>
    FutureRevision = 2,
}
