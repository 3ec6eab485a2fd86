namespace Sampan.RocksDb.WriteBack;

/// <summary>The scans of an <see cref="Engine.IStorageView"/>.</summary>
internal enum ScanKind
{
    /// <summary>From the first key to the last.</summary>
    Ascending = 0,

    /// <summary>From the last key to the first.</summary>
    Descending = 1,

    /// <summary>Ascending, without filling the cache.</summary>
    Once = 2,
}
