namespace Sampan.Load.Queues;

/// <summary>Three servers of a message queue, each a process on this machine.</summary>
internal interface IBroker : IDisposable
{
    /// <summary>The processes that store messages.</summary>
    IReadOnlyList<int> ProcessIds { get; }

    /// <summary>Starts the servers with empty data directories, and waits until they answer.</summary>
    Task StartAsync(CancellationToken cancellation);

    /// <summary>Creates a topic with three copies, and a consumer that passes each message to a handler.</summary>
    Task<ITopic> OpenAsync(Workload workload, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation);
}
