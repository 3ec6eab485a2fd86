namespace Sampan.Machine;

/// <summary>
/// An entry at which all replicas continue with the state that they read from their JSON. The values are stored.
/// </summary>
internal enum ReloadNeed : byte
{
    /// <summary>No reload.</summary>
    None = 0,

    /// <summary>The replicas reload, unless the state would change. Only versions up to 0.4 propose it.</summary>
    Due = 1,

    /// <summary>JSON has not restored the state for too long, so the replicas reload even if it changes.</summary>
    Overdue = 2,
}
