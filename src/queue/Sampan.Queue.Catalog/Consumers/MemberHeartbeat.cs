namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The only request of a member in the consumer protocol (KIP-848). Null means "unchanged".</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="Consumer">The sender, without protocols. Its rebalance timeout is -1 if it is unchanged.</param>
/// <param name="Epoch">The member's epoch, or one of the constants.</param>
internal sealed record MemberHeartbeat(string Group, Consumer Consumer, int Epoch)
{
    /// <summary>The epochs with which a member joins, leaves, and stops as a static member.</summary>
    public const int Joins = 0, Leaves = -1, Pauses = -2;

    /// <inheritdoc cref="MemberShare.Topics"/>
    public string[]? Topics { get; init; }

    /// <inheritdoc cref="MemberShare.Pattern"/>
    public string? Pattern { get; init; }

    /// <summary>The topics that match the member's expression, and the version of the catalog that had them.</summary>
    public (string[] Topics, long Version)? Matches { get; init; }

    /// <inheritdoc cref="MemberShare.Assignor"/>
    public string? Assignor { get; init; }

    /// <inheritdoc cref="MemberShare.Rack"/>
    public string? Rack { get; init; }

    /// <summary>The partitions that the member is reading.</summary>
    public IReadOnlySet<(long TopicId, int Number)>? Owned { get; init; }

    /// <inheritdoc cref="JoinRequest.IsCatalogFull"/>
    public bool IsCatalogFull { get; init; }

    /// <summary>Returns why no consumer group would accept the request, or null.</summary>
    public (ConsumerError Error, string Message)? FindProblem()
    {
        var invalid = this switch
        {
            _ when !ConsumerLimits.IsValidName(Group) => Name("GroupId"),
            _ when !ConsumerLimits.IsValidName(Consumer.Id) && (Epoch, Consumer.Id) is not (Joins, "") =>
                Name("MemberId"),
            { Epoch: < Pauses } => $"MemberEpoch is {Epoch}, and must be at least {Pauses}",
            { Epoch: Pauses, Consumer.InstanceId: null } => $"MemberEpoch {Pauses} needs an InstanceId",
            { Epoch: Joins, Consumer.RebalanceTimeoutMs: <= 0 } => "a join needs a positive RebalanceTimeoutMs",
            { Epoch: Joins, Topics: null, Pattern: null } => "a join needs topic names or a regular expression",
            { Epoch: Joins, Owned.Count: > 0 } => "a member that joins must not have partitions",
            _ => null,
        };
        return invalid is not null ? (ConsumerError.InvalidRequest, invalid)
            : Assignor is null or Assignors.Uniform or Assignors.Ranges ? null
            : (ConsumerError.UnsupportedAssignor, $"group.remote.assignor must be uniform or range, not {Assignor}");

        static string Name(string field) =>
            $"{field} must have 1 to {ConsumerLimits.NameLengthMax} characters, without control characters";
    }
}
