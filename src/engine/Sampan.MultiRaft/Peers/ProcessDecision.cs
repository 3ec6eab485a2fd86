namespace Sampan.MultiRaft.Peers;

/// <summary>Decision about a second process of a store, while the connection to the first one is open.</summary>
internal enum ProcessDecision
{
    /// <summary>The first process is silent, so the second one takes its place.</summary>
    Replace = 0,

    /// <summary>It waits. The last messages of a process that has crashed can still arrive.</summary>
    Wait = 1,

    /// <summary>Both processes run. The second one is refused, and is told to stop.</summary>
    Stop = 2,
}
