namespace Sampan.Members;

/// <summary>What a store has of one group. The values are part of the wire format.</summary>
internal enum ReplicaStage : byte
{
    /// <summary>The store cannot take part in the creation, because its version lacks the group, for example.</summary>
    Unprepared = 0,

    /// <summary>The store has no replica, and knows of no earlier one.</summary>
    None = 1,

    /// <summary>The store has recorded the first voters, or is doing so. Its log is empty.</summary>
    Founded = 2,

    /// <summary>The group has had a leader.</summary>
    Started = 3,

    /// <summary>The store has deleted its replica.</summary>
    Removed = 4,
}
