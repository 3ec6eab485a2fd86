using System.Text.Json.Serialization;

namespace Sampan.Placement.State;

/// <summary>
/// What a region shall become. The store that leads the region compares this with the region, and does what is missing.
/// </summary>
internal sealed class Goal
{
    /// <summary>The kind, which decides about the meaning of the others.</summary>
    public required GoalKind Kind { get; init; }

    /// <summary>The decision that set it; 0 before it is decided.</summary>
    public ulong Decision { get; init; }

    /// <summary>The stores of the voters, by ascending ID; only for <see cref="GoalKind.Members"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong[]? Voters { get; init; }

    /// <summary>The stores of the learners, by ascending ID; only for <see cref="GoalKind.Members"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong[]? Learners { get; init; }

    /// <summary>The store of the leader; only for <see cref="GoalKind.Leader"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Leader { get; init; }

    /// <summary>
    /// The region that gets the keys; only for <see cref="GoalKind.Split"/> and <see cref="GoalKind.Merge"/>. For a
    /// split, 0 before it is decided means a new region.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Target { get; init; }

    /// <summary>
    /// The first key that the other region gets; only for <see cref="GoalKind.Split"/>. Null means half of the bytes.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Key { get; init; }

    /// <summary>
    /// Whether the other region gets only one chunk, because all new keys follow it; only for
    /// <see cref="GoalKind.Split"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOneChunk { get; init; }

    /// <summary>Other members.</summary>
    public static Goal OfMembers(IEnumerable<ulong> voters, IEnumerable<ulong> learners) =>
        new() { Kind = GoalKind.Members, Voters = [.. voters.Order()], Learners = [.. learners.Order()] };

    /// <summary>Another leader.</summary>
    public static Goal OfLeader(ulong store) => new() { Kind = GoalKind.Leader, Leader = store };

    /// <summary>A split at a key; null for half of the bytes. Target 0 means a new region.</summary>
    public static Goal OfSplit(ulong target, byte[]? key = null) =>
        new() { Kind = GoalKind.Split, Target = target, Key = key };

    /// <summary>A split that moves one chunk. Target 0 means a new region.</summary>
    public static Goal OfSplitAtEnd(ulong target) =>
        new() { Kind = GoalKind.Split, Target = target, IsOneChunk = true };

    /// <summary>A merge into a neighbor.</summary>
    public static Goal OfMerge(ulong target) => new() { Kind = GoalKind.Merge, Target = target };

    /// <summary>Returns the same goal as a decision that was made, with its target region.</summary>
    public Goal AsDecision(ulong number, ulong target) => new()
    {
        Kind = Kind,
        Decision = number,
        Voters = Voters is null ? null : [.. Voters.Order()],
        Learners = Learners is null ? null : [.. Learners.Order()],
        Leader = Leader,
        Target = target,
        Key = Key,
        IsOneChunk = IsOneChunk,
    };
}
