namespace Sampan.Machine;

/// <summary>Whether the replicas should reload their state from its JSON. The values are stored in the log.</summary>
internal enum ReloadNeed : byte
{
    /// <summary>The history is short, or the state has no JSON.</summary>
    None = 0,

    /// <summary>The replicas reload, unless the state would change.</summary>
    Due = 1,

    /// <summary>The history is too long to wait, so the replicas reload even if the state changes.</summary>
    Overdue = 2,
}
