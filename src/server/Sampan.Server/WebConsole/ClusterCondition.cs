namespace Sampan.Server.WebConsole;

/// <summary>What a member can say about the requests to its cluster.</summary>
internal enum ClusterCondition
{
    /// <summary>The member reaches no majority.</summary>
    NoMajority,

    /// <summary>A majority answers, but no leader has confirmed a read.</summary>
    NoLeader,

    /// <summary>A leader has confirmed a read, but too few members have reported to judge the parts.</summary>
    Unknown,

    /// <summary>A part refuses all writes.</summary>
    WritesFail,

    /// <summary>A part refuses some writes.</summary>
    WritesLimited,

    /// <summary>All parts accept reads and writes.</summary>
    Working,
}
