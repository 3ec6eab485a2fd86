using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Testing;

namespace Sampan.Grpc.Tests.Fixture;

/// <summary>A model of a store behind a gate. It applies writes in order, at a limited rate and after a sync.</summary>
internal sealed class GatedStore
{
    /// <summary>The milliseconds of a step.</summary>
    public const int StepMs = 10;

    /// <summary>The writes that the store can apply in a step.</summary>
    public const int WritesPerStep = 20;

    private readonly ManualTime _time = new();
    private readonly WriteGate _gate;
    private readonly List<(string Client, int SentMs, Task<WriteTicket?> Ticket)> _waiting = [];
    private readonly Queue<(string Client, int SentMs, int AdmittedMs, WriteTicket Ticket)> _running = [];

    /// <summary>Creates an idle store.</summary>
    public GatedStore(long waitingBytes = 48 << 20) =>
        _gate = new WriteGate(new WaitingMemory(waitingBytes), _time) { Lag = new ApplyLag(GetIndexes, _time) };

    /// <summary>The time.</summary>
    public int NowMs { get; private set; }

    /// <summary>What each write takes at least.</summary>
    public int SyncMs { get; set; } = StepMs;

    /// <summary>How long committed entries wait for those of other members.</summary>
    public int LagMs { get; set; }

    /// <summary>How long the clients wait for an answer.</summary>
    public TimeSpan? TimeLimit { get; init; }

    /// <summary>The size of each write.</summary>
    public int SizeBytes { get; init; } = 100;

    /// <summary>The writes that this store can apply in a step.</summary>
    public int Capacity { get; set; } = WritesPerStep;

    /// <summary>The number of writes that have not ended.</summary>
    public int Open => _waiting.Count + _running.Count;

    /// <summary>The writes that have ended.</summary>
    public List<(string Client, int SentMs, int LatencyMs, bool IsApplied)> Ended { get; } = [];

    /// <summary>Sends writes.</summary>
    public void Send(string client, int writes)
    {
        for (var i = 0; i < writes; i++)
        {
            var ticket = _gate.EnterAsync(new(client, TimeLimit), SizeBytes, CancellationToken.None);
            _waiting.Add((client, NowMs, ticket.AsTask()));
        }
    }

    /// <summary>Runs the store, and calls an action before each step.</summary>
    public async Task RunAsync(int durationMs, Action? step = null)
    {
        for (var end = NowMs + durationMs; NowMs < end;)
        {
            step?.Invoke();
            await CollectAsync();
            NowMs += StepMs;
            _time.Advance(TimeSpan.FromMilliseconds(StepMs));
            for (var i = 0; i < Capacity && _running.TryPeek(out var write) && IsSynced(write.AdmittedMs); i++)
            {
                _running.Dequeue().Ticket.Succeed();
                Ended.Add((write.Client, write.SentMs, NowMs - write.SentMs, IsApplied: true));
            }
        }
    }

    private bool IsSynced(int admittedMs) => NowMs - admittedMs >= SyncMs + LagMs;

    // The group commits one entry in each millisecond.
    private (ulong Committed, ulong Applied) GetIndexes() => ((ulong)NowMs, (ulong)(NowMs - LagMs));

    private async Task CollectAsync()
    {
        // The gate has decided, but its callers continue on the thread pool.
        while (_waiting.Count(write => !write.Ticket.IsCompleted) > _gate.Waiting)
        {
            await Task.Yield();
        }

        foreach (var (client, sentMs, entered) in _waiting.Where(write => write.Ticket.IsCompleted))
        {
            if (await entered is { } ticket)
            {
                _running.Enqueue((client, sentMs, NowMs, ticket));
            }
            else
            {
                Ended.Add((client, sentMs, NowMs - sentMs, IsApplied: false));
            }
        }

        _waiting.RemoveAll(write => write.Ticket.IsCompleted);
    }
}
