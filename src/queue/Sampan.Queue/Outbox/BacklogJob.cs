using Sampan.Composition;
using Sampan.Health;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Outbox;

/// <summary>
/// Tells all members when the backlog of this member's relay exceeds a limit, because any member can admit a write.
/// While the backlog is small, it sends nothing.
/// </summary>
internal sealed class BacklogJob
{
    private static readonly TimeSpan _idleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _repetition = BackPressure.Validity / 4;

    private readonly QueueStore _queue;
    private readonly StoreHost _host;
    private readonly RegionOutboxRelay _relay;

    // Guards the time, which other threads read.
    private readonly Lock _gate = new();
    private long? _behindAt;

    private (BacklogExcess Excess, long At) _announced = (BacklogExcess.None, 0);

    /// <summary>Creates the job, and lets this member follow the relay of any member.</summary>
    public BacklogJob(QueueStore queue, StoreHost host, RegionOutboxRelay relay)
    {
        _queue = queue;
        _host = host;
        _relay = relay;
        host.Questions.Answer(Question.Backlog, question =>
        {
            queue.Outbox.Pressure.Accept(BacklogExcess.Decode(question));
            return [];
        });
    }

    /// <summary>Whether this member's relay has slowed down writes within a time. Any thread.</summary>
    public bool WasBehind(TimeSpan within)
    {
        lock (_gate)
        {
            return _behindAt is { } last && _queue.Time.GetElapsedTime(last) < within;
        }
    }

    /// <summary>Declares the job.</summary>
    public StoreJob Declare() => new("limit the messages of writes", StepAsync)
    {
        Interval = () => _announced.Excess.IsNone ? _idleInterval : _repetition,
        NextChange = () => _queue.Regions.Machines.Sent.Next,
    };

    private Task StepAsync(CancellationToken stopping)
    {
        var pressure = _queue.Outbox.Pressure;
        var excess = pressure.Limits.FindExcess(_relay.Measure());
        if (excess.IsNone && _announced.Excess.IsNone)
        {
            return Task.CompletedTask;
        }

        var now = _queue.Time.GetTimestamp();
        lock (_gate)
        {
            _behindAt = excess.IsRelayBehind ? now : _behindAt;
        }

        if (excess.IsRelayBehind == _announced.Excess.IsRelayBehind && excess.IsNone == _announced.Excess.IsNone
            && _queue.Time.GetElapsedTime(_announced.At) < _repetition)
        {
            return Task.CompletedTask;
        }

        _announced = (excess, now);
        pressure.Accept(excess);

        // A member that hangs must not delay the next report to the other members.
        foreach (var peer in _host.Peers)
        {
            _host.Jobs.Begin("announce the backlog of writes", peer, limit =>
                _host.Questions.AskAsync([peer], Question.Backlog, excess.Encode(), _repetition, limit));
        }

        return Task.CompletedTask;
    }
}
