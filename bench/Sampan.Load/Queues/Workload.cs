namespace Sampan.Load.Queues;

/// <summary>A way to send messages.</summary>
/// <param name="Topic">The name of its topic.</param>
/// <param name="Name">The name in the table of results.</param>
/// <param name="Partitions">The number of partitions or queues.</param>
/// <param name="Callers">The callers that each wait for their message; 0 to send at a fixed rate.</param>
internal sealed record Workload(string Topic, string Name, int Partitions, int Callers)
{
    private const int StreamCallers = 4096;

    /// <summary>As many messages as possible.</summary>
    public static Workload Stream { get; } = new("stream", "Messages, 4,096 callers", 12, StreamCallers);

    /// <summary>The same with many partitions.</summary>
    public static Workload Wide { get; } =
        new("wide", "Messages, 4,096 callers, 1,000 partitions", 1000, StreamCallers);

    /// <summary>Callers that wait for each message.</summary>
    public static Workload Waiting { get; } = new("waiting", "Messages, 64 callers", 12, 64);

    /// <summary>A low, fixed rate.</summary>
    public static Workload Paced { get; } = new("paced", "1,000 messages a second", 12, 0);

    /// <summary>Whether the producer collects batches. Otherwise it sends each message at once.</summary>
    public bool IsBatched => Callers == StreamCallers;
}
