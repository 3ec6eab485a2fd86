namespace Sampan.Engine;

/// <summary>What a <see cref="StorageChange"/> does.</summary>
internal enum StorageChangeKind
{
    /// <summary>Sets the value of a key.</summary>
    Put = 0,

    /// <summary>Deletes a key, if it exists.</summary>
    Delete = 1,

    /// <summary>Deletes all keys of a range.</summary>
    DeleteRange = 2,
}
