namespace Sampan.Members;

/// <summary>How a replica works. The values are part of the wire format.</summary>
internal enum GroupCondition : byte
{
    /// <summary>It knows no leader.</summary>
    Waiting = 0,

    /// <summary>It knows a leader.</summary>
    Led = 1,

    /// <summary>It has stopped because of an error.</summary>
    Failed = 2,
}
