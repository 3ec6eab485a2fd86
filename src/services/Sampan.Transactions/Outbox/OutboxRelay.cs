using System.Data.Common;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Connections;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>Decides when the outboxes of an application are read. Any thread.</summary>
/// <remarks>
/// A database is watched while this instance expects a message in it, at intervals that grow. For the rows of crashed
/// instances, a sweep reads all databases at a limited rate.
/// </remarks>
internal sealed class OutboxRelay(
    IReadOnlyList<IOutboxSource> sources,
    Func<IReadOnlyList<OutboxEntry>, CancellationToken, Task<SendOutcome>> send,
    Stalls stalls,
    ILogger logger) : BackgroundService
{
    /// <summary>The name of the alarm.</summary>
    public const string Alarm = "outbox";

    /// <summary>The time between two databases of a sweep.</summary>
    public static readonly TimeSpan SweepStep = TimeSpan.FromMilliseconds(100);

    // Each pass holds a connection.
    private const int WatchPassesMax = 8;
    private const int SweepPassesMax = 4;

    private static readonly TimeSpan _firstDelay = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan _busyDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan _lastDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _passLimit = TimeSpan.FromMinutes(2);

    private readonly CallSlots _slots = new(WatchPassesMax);

    // Guards the fields below, and the expected IDs of the watches.
    private readonly Lock _gate = new();
    private readonly Dictionary<(IOutboxSource Source, string Name), Watch> _watches = [];
    private readonly TaskCompletionSource<BackgroundLoops> _started =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TimeProvider Time => stalls.Time;

    /// <summary>The root of the environment whose rows it sends.</summary>
    public string Root { get; init; } = NameScope.DefaultRoot;

    /// <summary>The databases of the application.</summary>
    public IReadOnlyList<IOutboxSource> Sources => sources;

    /// <summary>The schemas of the tables, which each sweep reads again.</summary>
    public OutboxSchemas Schemas { get; } = new();

    /// <summary>Moves named messages to the outbox when they are due.</summary>
    public DueTimers Timers => LazyInitializer.EnsureInitialized(
        ref field, () => new DueTimers(stalls, logger, (source, name) => Expect(source, name, []), _started.Task));

    /// <summary>Watches a database until these messages are sent, or their transaction has probably failed.</summary>
    public void Expect(IOutboxSource source, string name, IEnumerable<string> ids)
    {
        lock (_gate)
        {
            if (!_watches.TryGetValue((source, name), out var watch))
            {
                _watches[(source, name)] = watch = new Watch(new Signal(Time));

                // The watch must not keep the tenant or the transaction of its first caller.
                using (ExecutionContext.SuppressFlow())
                {
                    watch.Running = StartWatchAsync(source, name, watch);
                }
            }

            watch.Expected.UnionWith(ids);
            watch.Writes++;
            watch.Written.Set();
        }
    }

    /// <summary>Sends what this instance has just committed, which would otherwise wait for a sweep.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await AllWatchesAsync().WaitAsync(TimeSpan.FromSeconds(1), Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(AllWatchesAsync(), Timers.WhenEndedAsync()).WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        _started.SetResult(new BackgroundLoops(Time, logger, stoppingToken));
        List<Task> running = [];
        try
        {
            while (true)
            {
                // Instances begin at different databases, so together they visit each one more often.
                var all = sources.SelectMany(source => source.Names.Select(name => (source, name))).ToList();
                Schemas.Keep(all);
                var first = (int)((ulong)Time.GetTimestamp() % (ulong)Math.Max(all.Count, 1));
                foreach (var (source, name) in all.Skip(first).Concat(all.Take(first)))
                {
                    await (running.Count < SweepPassesMax ? Task.CompletedTask : Task.WhenAny(running))
                        .ConfigureAwait(false);
                    running.RemoveAll(pass => pass.IsCompleted);
                    running.Add(SweepAsync(source, name, stoppingToken));
                    await Task.Delay(SweepStep, Time, stoppingToken).ConfigureAwait(false);
                }

                await Task.Delay(_lastDelay, Time, stoppingToken).ConfigureAwait(false);
            }
        }
        finally
        {
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task AllWatchesAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(_watches.Values.Select(watch => watch.Running));
        }
    }

    // A database that cannot be read is reported only by a watch, because it may have no rows.
    private async Task SweepAsync(IOutboxSource source, string name, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(_passLimit, Time);
        using var link = stop.Register(limit.Cancel);
        await Failures.OfAsync(source.UseAsync(name, LookAsync, limit.Token)).ConfigureAwait(false);

        async Task LookAsync(DbConnection connection)
        {
            await Schemas.LearnAsync(source, name, connection, limit.Token).ConfigureAwait(false);
            var table = new OutboxTable(connection, transaction: null, limit.Token, source.Dialect);
            if (await table.ReadBoundsAsync().ConfigureAwait(false) is not null)
            {
                Expect(source, name, []);
            }

            if (table.Dialect == SqlDialect.MySql)
            {
                var cleaning = MySqlKeys.CleanAsync(connection, limit.Token);
                if (await Failures.OfAsync(cleaning).ConfigureAwait(false) is DbException failure
                    && !table.Dialect.IsTableMissing(failure))
                {
                    Log.KeysNotCleaned(logger, name, PlainText.Line(failure.Message));
                }
            }

            if (await new DelayedTable(table).ReadFirstDueAsync().ConfigureAwait(false) is { } due)
            {
                Timers.Plan(source, name, due);
            }
        }
    }

    // No second watch of a database begins while one is listed, so a watch that fails must start again.
    private async Task StartWatchAsync(IOutboxSource source, string name, Watch watch)
    {
        var loops = await _started.Task.ConfigureAwait(false);
        await loops.Start($"outbox of {name}", stop => WatchAsync(source, name, watch, stop)).ConfigureAwait(false);
    }

    private async Task WatchAsync(IOutboxSource source, string name, Watch watch, CancellationToken stop)
    {
        var (delay, writes, backlog) = (_firstDelay, 0L, new Backlog(send, Time, stop) { Root = Root });
        var report = new BacklogReport(stalls, logger, $"{sources.ToList().IndexOf(source)}/{name}", name);
        while (true)
        {
            // The first delay lets the transaction commit, and collects the rows of concurrent ones.
            await watch.Written.WaitAsync(delay - _firstDelay, stop).ConfigureAwait(false);
            await Task.Delay(_firstDelay, Time, stop).ConfigureAwait(false);
            lock (_gate)
            {
                (delay, writes) = (writes == watch.Writes ? delay : _firstDelay, watch.Writes);
            }

            var (pass, failure) = await PassAsync(source, name, backlog, stop).ConfigureAwait(false);
            var otherRoot = pass.Rows is { } rows ? backlog.OtherRootOf(rows.First) : null;
            var rowFailure = pass.Rows is null ? null : backlog.Failure;
            report.Update(pass.Rows, failure ?? rowFailure, otherRoot, backlog.ForeignWait);
            if (failure is not null)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), Time, stop).ConfigureAwait(false);
            }

            bool hasNewWrites;
            lock (_gate)
            {
                hasNewWrites = writes != watch.Writes;

                // Another instance can send an expected message, and its transaction can fail.
                watch.Expected.ExceptWith(watch.Expected.Count > 10_000 ? [.. watch.Expected] : pass.Sent);
                var isQuiet = failure is null && pass.Rows is null && !hasNewWrites;
                if (isQuiet && (watch.Expected.Count == 0 || delay == _lastDelay))
                {
                    _watches.Remove((source, name));
                    return;
                }
            }

            // A pass costs about as much as two transactions. While they keep coming, each pass gets more rows.
            if (hasNewWrites && pass.Sent.Count is > 0 and < OutboxTable.RowsMax / 2)
            {
                await Task.Delay(_busyDelay, Time, stop).ConfigureAwait(false);
            }

            delay = pass.WasBusy ? _firstDelay : Backoff.Next(delay, _firstDelay, _lastDelay, factor: 3);
        }
    }

    private async Task<(RelayPass Pass, string? Failure)> PassAsync(
        IOutboxSource source, string name, Backlog backlog, CancellationToken stop)
    {
        await _slots.EnterAsync((name, false), stop).ConfigureAwait(false);
        try
        {
            using var limit = new CancellationTokenSource(_passLimit, Time);
            using var link = stop.Register(limit.Cancel);
            var pass = new RelayPass(backlog, Time, limit.Token) { Dialect = source.Dialect };
            var failure = await Failures.OfAsync(source.UseAsync(name, pass.RunAsync, limit.Token))
                .ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            return (pass, failure?.Message);
        }
        finally
        {
            _slots.Leave((name, false));
        }
    }

    private sealed record Watch(Signal Written)
    {
        public HashSet<string> Expected { get; } = new(StringComparer.Ordinal);

        public long Writes { get; set; }

        public Task Running { get; set; } = Task.CompletedTask;
    }
}
