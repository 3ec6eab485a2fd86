namespace Sampan.Server.Damage;

/// <summary>The kinds of damage outside of queue regions. The most serious kind comes first.</summary>
internal enum DamageKind
{
    /// <summary>A segment of the Raft log.</summary>
    Log = 0,

    /// <summary>The database of the key-value store.</summary>
    Keys = 1,

    /// <summary>A snapshot.</summary>
    Snapshot = 2,
}
