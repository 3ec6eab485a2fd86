namespace Sampan.Load.Queues;

/// <summary>Three servers of a message queue, each a process on this machine.</summary>
internal interface IBroker
{
    /// <summary>Returns the CPU time that the servers have used.</summary>
    double ReadCpuSeconds();

    /// <summary>Creates a topic with three copies, and a consumer that passes each message to a handler.</summary>
    Task<ITopic> OpenAsync(Workload workload, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation);
}
