using System.Data;
using System.Data.Common;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>Moves the named messages of each database to its outbox when they are due. Any thread.</summary>
/// <param name="stalls">Gets the reason why a database keeps its messages.</param>
/// <param name="logger">Gets that reason too.</param>
/// <param name="moved">Is called when the outbox of a database has new rows.</param>
/// <param name="started">Completes at the start of the application, with the owner of the timers.</param>
internal sealed class DueTimers(
    Stalls stalls, ILogger logger, Action<IOutboxSource, string> moved, Task<BackgroundLoops> started)
{
    // Each move holds a connection.
    private const int MovesMax = 4;

    // A sweep finds a later message again.
    private static readonly TimeSpan _horizon = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan _busyDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _moveLimit = TimeSpan.FromMinutes(1);

    private readonly CallSlots _slots = new(MovesMax);

    // Guards the timers, and their times.
    private readonly Lock _gate = new();
    private readonly Dictionary<(IOutboxSource Source, string Name), DueTimer> _timers = [];

    private TimeProvider Time => stalls.Time;

    /// <summary>Notes that a message of a database is due at a time.</summary>
    public void Plan(IOutboxSource source, string name, DateTimeOffset due)
    {
        if (due - Time.GetUtcNow() > _horizon)
        {
            return;
        }

        lock (_gate)
        {
            if (!_timers.TryGetValue((source, name), out var timer))
            {
                _timers[(source, name)] = timer = new DueTimer(new Signal(Time));
                timer.Running = Detached.RunAsync(() => StartAsync(source, name, timer));
            }

            if (timer.Due is null || due < timer.Due)
            {
                timer.Due = due;
                timer.Changed.Set();
            }
        }
    }

    /// <summary>Waits for the timers, which end with the application.</summary>
    public Task WhenEndedAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(_timers.Values.Select(timer => timer.Running));
        }
    }

    private async Task StartAsync(IOutboxSource source, string name, DueTimer timer)
    {
        var loops = await started.ConfigureAwait(false);
        await loops.Start($"delayed messages of {name}", stop => RunAsync(source, name, timer, stop))
            .ConfigureAwait(false);
    }

    private async Task RunAsync(IOutboxSource source, string name, DueTimer timer, CancellationToken stop)
    {
        while (TakeWait(source, name, timer) is { } wait)
        {
            if (wait > TimeSpan.Zero)
            {
                await timer.Changed.WaitAsync(wait, stop).ConfigureAwait(false);
                continue;
            }

            var failure = await Failures.OfAsync(MoveAsync(source, name, stop)).ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            var reason = failure is null ? null : $"due rows of sampan_delayed cannot be moved: {failure.Message}";
            var text = reason is null ? null : $"The outbox of {name} has a backlog: {reason}";
            stalls.Set(OutboxRelay.Alarm, $"delayed/{name}", text);
            if (reason is not null)
            {
                Log.NotRelayed(logger, name, PlainText.Line(reason));
                await Task.Delay(_retryDelay, Time, stop).ConfigureAwait(false);
                Plan(source, name, Time.GetUtcNow());
            }
        }
    }

    // Returns null and removes the timer if nothing is planned. A time that has come is removed from the plan.
    private TimeSpan? TakeWait(IOutboxSource source, string name, DueTimer timer)
    {
        lock (_gate)
        {
            if (timer.Due is not { } due)
            {
                _timers.Remove((source, name));
                return null;
            }

            var milliseconds = Math.Ceiling((due - Time.GetUtcNow()).TotalMilliseconds);
            if (milliseconds <= 0)
            {
                timer.Due = null;
            }

            return TimeSpan.FromMilliseconds(milliseconds);
        }
    }

    private async Task MoveAsync(IOutboxSource source, string name, CancellationToken stop)
    {
        await _slots.EnterAsync((name, false), stop).ConfigureAwait(false);
        try
        {
            using var limit = new CancellationTokenSource(_moveLimit, Time);
            using var link = stop.Register(limit.Cancel);
            await source.UseAsync(name, connection => MoveAsync(source, name, connection, limit.Token), limit.Token)
                .ConfigureAwait(false);
        }
        finally
        {
            _slots.Leave((name, false));
        }
    }

    private async Task MoveAsync(IOutboxSource source, string name, DbConnection connection, CancellationToken stop)
    {
        var outside = new DelayedTable(new OutboxTable(connection, transaction: null, stop, source.Dialect));
        var now = Time.GetUtcNow();
        var first = await outside.ReadFirstDueAsync().ConfigureAwait(false);
        var count = 0;
        if (first <= now)
        {
            var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, stop)
                .ConfigureAwait(false);
            await using var ending = transaction.ConfigureAwait(false);
            var inside = new DelayedTable(new OutboxTable(connection, transaction, stop, source.Dialect));
            count = await inside.MoveDueAsync(now).ConfigureAwait(false);
            await transaction.CommitAsync(stop).ConfigureAwait(false);
        }

        if (count > 0)
        {
            moved(source, name);
            Plan(source, name, now);
        }
        else if (first is { } next)
        {
            // If the first row is due, another transaction has locked it.
            Plan(source, name, next > now ? next : now + _busyDelay);
        }
    }

    private sealed record DueTimer(Signal Changed)
    {
        public DateTimeOffset? Due { get; set; }

        public Task Running { get; set; } = Task.CompletedTask;
    }
}
