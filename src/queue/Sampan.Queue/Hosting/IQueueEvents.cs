using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Receives the events that explain to an administrator why clients wait or fail. Clients determine their rate and
/// parts of their texts. Any thread; a call must not block.
/// </summary>
internal interface IQueueEvents
{
    /// <summary>A batch was not acknowledged.</summary>
    void OnRefused(RefusedBatch batch);

    /// <summary>A request for a topic was accepted, although Kafka would refuse it.</summary>
    void OnRisk(string topic, string risk);

    /// <summary>A client has changed a setting that only tunes Kafka.</summary>
    void OnIgnoredSetting(string name);

    /// <summary>The coordinator has changed a consumer group, or has refused a consumer.</summary>
    void OnGroupEvent(ConsumerGroupEvent happened);

    /// <summary>A file was found damaged. The text has its path.</summary>
    void OnDamage(string damage);
}
