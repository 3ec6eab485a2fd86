using System.Text.Json.Serialization;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A member of a consumer group. The object never changes.</summary>
/// <param name="Id">The member ID, which is unique in the group.</param>
/// <param name="InstanceId">The setting <c>group.instance.id</c> of a static member, otherwise null.</param>
/// <param name="ClientId">The setting <c>client.id</c>.</param>
/// <param name="ClientHost">The address from which it connected.</param>
/// <param name="SessionTimeoutMs">The time without a request after which it is removed.</param>
/// <param name="RebalanceTimeoutMs">The time that it may need to join again.</param>
/// <param name="Protocols">The protocols that it supports, the preferred one first.</param>
/// <param name="Assignment">Its partitions, in the format of the clients.</param>
internal sealed record Consumer(
    string Id,
    string? InstanceId,
    string ClientId,
    string ClientHost,
    int SessionTimeoutMs,
    int RebalanceTimeoutMs,
    ConsumerProtocol[] Protocols,
    byte[] Assignment)
{
    /// <summary>An upper bound for the JSON of a member ID, with the names of all fields and their numbers.</summary>
    public const int FixedBytes = 320;

    /// <summary>What the coordinator has assigned to it; null if a member assigns. It needs format 2.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MemberShare? Share { get; init; }

    /// <summary>Whether it uses JoinGroup and SyncGroup, and not the consumer protocol (KIP-848).</summary>
    public bool IsClassic() => Protocols.Length > 0;

    /// <summary>Says why it is expelled, with the setting of that time limit.</summary>
    public string DescribeTimeout(bool isSilent) => !isSilent
        ? $"delayed a rebalance for {RebalanceTimeoutMs} ms (max.poll.interval.ms)"
        : $"sent no heartbeat for {SessionTimeoutMs} ms "
            + (IsClassic() ? "(session.timeout.ms)" : "(kafka-session-timeout)");

    /// <summary>Returns the protocol with this name, or null if the consumer does not support it.</summary>
    public ConsumerProtocol? FindProtocol(string name) =>
        Array.Find(Protocols, protocol => string.Equals(protocol.Name, name, StringComparison.Ordinal));

    /// <summary>Returns an upper bound for the length of its JSON.</summary>
    public long CountBytes() => FixedBytes + BytesOf(InstanceId) + BytesOf(ClientId) + BytesOf(ClientHost)
        + BytesOf(Assignment) + Protocols.Sum(protocol => 32 + BytesOf(protocol.Name) + BytesOf(protocol.Metadata))
        + (Share is null ? 0 : BytesOf(Id) + Share.CountBytes());

    /// <summary>Returns an upper bound for the length of a text in JSON, which escapes many characters.</summary>
    public static long BytesOf(string? text) =>
        text?.Sum(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' ? 1L : 6L) ?? 0;

    private static long BytesOf(byte[] bytes) => (bytes.Length + 2L) / 3 * 4;
}
