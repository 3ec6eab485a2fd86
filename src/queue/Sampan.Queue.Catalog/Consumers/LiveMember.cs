using Sampan.Base;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A member of a consumer group in the memory of the coordinator.</summary>
internal sealed class LiveMember(Consumer consumer)
{
    /// <summary>What the member said when it last joined, and its assignment.</summary>
    public Consumer Consumer
    {
        get;
        set => (field, Bytes) = (value, value.CountBytes());
    } = consumer;

    /// <summary>The size of <see cref="Consumer"/>, for the limits.</summary>
    public long Bytes { get; private set; } = consumer.CountBytes();

    /// <summary>When the member is removed, unless it sends a request or waits for an answer.</summary>
    public Instant ExpiresAt { get; private set; }

    /// <summary>Whether the member was loaded from the catalog, and has not sent a request since.</summary>
    public bool IsOnlyStored { get; set; }

    /// <summary>Its request that waits: a join while the rebalance is prepared, a sync while it is completed.</summary>
    public long? Ticket { get; set; }

    /// <summary>Gives the member its whole session timeout again.</summary>
    public void Renew(Instant now) => ExpiresAt = now.After(TimeSpan.FromMilliseconds(Consumer.SessionTimeoutMs));
}
