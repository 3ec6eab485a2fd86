namespace Sampan.GroupAccess;

/// <summary>What a store without a replica asks of a group. The values are part of the wire format.</summary>
internal enum ForwardedKind : byte
{
    /// <summary>A run of commands.</summary>
    Run = 0,

    /// <summary>One command outside a run, such as the opening of a session.</summary>
    Command = 1,

    /// <summary>A linearizable query.</summary>
    Query = 2,

    /// <summary>A query for the receiver's own state.</summary>
    LocalQuery = 3,
}
