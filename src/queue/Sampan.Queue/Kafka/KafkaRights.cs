namespace Sampan.Queue.Kafka;

/// <summary>What the caller of a request may do. Rights are those of etcd's roles, for certain keys.</summary>
/// <param name="permits">Tells whether the user may read (false) or write (true) a key; null for all rights.</param>
internal sealed class KafkaRights(Func<string, bool, bool>? permits)
{
    private const string Consumers = "/sampan/consumers/";
    private const string Messages = "/sampan/messages/";
    private const string Topics = "/sampan/topics/";

    /// <summary>The rights of the role <c>root</c>, and of every caller in a cluster without users.</summary>
    public static KafkaRights All { get; } = new(null);

    /// <summary>The rights of a caller that has not logged in.</summary>
    public static KafkaRights None => new((_, _) => false);

    /// <summary>Whether the caller may do everything.</summary>
    public bool IsRoot => permits is null;

    /// <summary>The topic or group that was last denied. A limited user gets new rights for each request.</summary>
    public string? Denied { get; private set; }

    /// <summary>Whether the caller may send messages to a topic.</summary>
    public bool MaySend(string topic) => permits is null || permits(Messages + topic, true) || Deny(topic);

    /// <summary>Whether the caller may receive the messages of a topic, and commit offsets for it.</summary>
    public bool MayReceive(string topic) => permits is null || permits(Messages + topic, false) || Deny(topic);

    /// <summary>Whether the caller may create, change and delete a topic.</summary>
    public bool MayChange(string topic) => permits is null || permits(Topics + topic, true) || Deny(topic);

    /// <summary>Whether the caller may see a topic, its settings and its offsets.</summary>
    public bool MaySee(string topic) =>
        permits is null || HasAny(Messages + topic) || HasAny(Topics + topic) || Deny(topic);

    /// <summary>Whether the caller may join and delete a consumer group, and change its offsets.</summary>
    public bool MayUseGroup(string group) => permits is null || permits(Consumers + group, true) || Deny(group);

    /// <summary>Whether the caller may see a consumer group, its members and its offsets.</summary>
    public bool MaySeeGroup(string group) => permits is null || HasAny(Consumers + group) || Deny(group);

    private bool HasAny(string key) => permits is null || permits(key, false) || permits(key, true);

    private bool Deny(string name)
    {
        Denied = name;
        return false;
    }
}
