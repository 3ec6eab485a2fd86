using Sampan.Base;

namespace Sampan.Testing.Workers;

/// <summary>A worker on a simulated thread, and the time at which it may run.</summary>
internal sealed class SimulatedSlot : IWorkerHandle
{
    private readonly SimulatedProcess _process;
    private readonly SimulatedThread _thread;

    /// <summary>Creates a slot for a worker, which is due immediately.</summary>
    public SimulatedSlot(SimulatedProcess process, SimulatedThread thread, IWorker worker)
    {
        _process = process;
        _thread = thread;
        Worker = worker;
    }

    /// <summary>The worker.</summary>
    public IWorker Worker { get; }

    /// <summary>The orders of its output.</summary>
    public SimulatedOrders Orders { get; set; } = new();

    /// <summary>Whether it was woken since the start of its last round.</summary>
    public bool IsWoken { get; set; }

    /// <summary>The latest time, on the timeline, at which it asked to run.</summary>
    public Instant Due { get; set; }

    /// <summary>
    /// The worker does not run before this time for any reason: another worker with a later local time may have left
    /// data for it, or its own slow round has not ended.
    /// </summary>
    public Instant NotBefore { get; set; }

    /// <summary>The local time at which its last round ended.</summary>
    public Instant EndedAt { get; set; }

    /// <summary>
    /// A worker whose last round must have ended, by local time, before this one runs; null if there is none.
    /// </summary>
    public SimulatedSlot? Leader { get; set; }

    /// <summary>The earliest time at which it can run, if its thread is free.</summary>
    public Instant NextCall
    {
        get
        {
            var at = IsWoken ? NotBefore : Instant.Max(NotBefore, Due);
            return Leader is null ? at : Instant.Max(at, Leader.EndedAt);
        }
    }

    /// <inheritdoc/>
    public bool IsDeferred => _process.IsInRound;

    /// <inheritdoc/>
    public void Deliver(Action delivery) => _process.Post(delivery);

    /// <inheritdoc/>
    void IWorkerHandle.Detach() => _thread.Detach(_process.Now);

    /// <inheritdoc/>
    public void Wake()
    {
        IsWoken = true;
        NotBefore = Instant.Max(NotBefore, _process.Now);
        _thread.Plan();
    }
}
