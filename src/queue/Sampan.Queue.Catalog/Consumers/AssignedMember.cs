using Sampan.Base;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A member of an <see cref="AssigningGroup"/> in the memory of the coordinator.</summary>
internal sealed class AssignedMember(Consumer consumer)
{
    /// <summary>What the catalog stores. Invariant: it has a share.</summary>
    public Consumer Consumer
    {
        get;
        set => (field, Bytes) = (value, value.CountBytes());
    } = consumer;

    /// <summary>Its subscription and its partitions.</summary>
    public MemberShare Share => Consumer.Share ?? throw new InvalidOperationException("the member has no share");

    /// <summary>The size of <see cref="Consumer"/>, for the limits.</summary>
    public long Bytes { get; private set; } = consumer.CountBytes();

    /// <summary>The partitions that it is to get. A new coordinator derives them from the assigned ones.</summary>
    public List<AssignedPartition> Target { get; set; } = [.. AssignedTopic.Unpack(consumer.Share?.Assigned ?? [])];

    /// <summary>Whether it has exactly the partitions of <see cref="Target"/>.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>The first revision that has its last change.</summary>
    public long Revision { get; set; }

    /// <summary>The answer that waits until the catalog has stored <see cref="Revision"/>.</summary>
    public ConsumerAnswer? Held { get; set; }

    /// <summary>When it is removed, unless it sends a request or waits for an answer.</summary>
    public Instant ExpiresAt { get; private set; }

    /// <summary>When it is removed, unless it has revoked its partitions or rejoined, as requested.</summary>
    public Instant? Deadline { get; set; }

    /// <summary>Whether it had not begun to read the partitions that it must give up.</summary>
    public bool RevokesUnread { get; set; }

    /// <summary>The catalog's version for which its expression was matched, and until when that counts.</summary>
    public (long Version, Instant Until) Matched { get; set; }

    /// <summary>Gives it its whole session timeout again.</summary>
    public void Renew(Instant now) => ExpiresAt = now.After(TimeSpan.FromMilliseconds(Consumer.SessionTimeoutMs));

    /// <summary>Sets <see cref="Deadline"/>, unless it has one.</summary>
    public void EnsureDeadline(Instant now) =>
        Deadline ??= now.After(TimeSpan.FromMilliseconds(Consumer.RebalanceTimeoutMs));

    /// <summary>Updates <see cref="IsSettled"/>.</summary>
    public void CompareWithTarget() => IsSettled =
        Share.Revoking.Length == 0 && Target.ToHashSet().SetEquals(AssignedTopic.Unpack(Share.Assigned));
}
