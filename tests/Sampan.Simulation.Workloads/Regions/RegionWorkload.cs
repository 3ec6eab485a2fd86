using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Programs;
using Sampan.Simulation.Transactions;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Regions;

/// <summary>
/// Clients of a key-value store, whose keys move between regions all the time. At the end, no move is open (I-91), and
/// each client reads all keys.
/// </summary>
internal sealed class RegionWorkload : IPartClients
{
    private const int Users = 5;
    private const int Agents = 3;

    // Requests that take long are retried for ever. Without a limit, a run would consist of these retries.
    private const int TasksMax = Users + Agents + 9;
    private const int TransactionTasksMax = 10;

    private readonly SimulationWorld _world;
    private readonly Prng _prng;
    private readonly RegionChecker _checker;
    private readonly RegionHistory _history = new();
    private readonly Func<RegionUser> _newUser;
    private readonly Func<MoveAgent> _newAgent;
    private readonly RegionReports _directory;
    private readonly List<Task> _tasks = [];
    private readonly ProgramClock _clock;
    private readonly TransactionWorkload? _transactions;
    private bool _hasStopped;
    private Task? _last;

    /// <summary>Creates clients and agents.</summary>
    public RegionWorkload(SimulationWorld world, RegionStores stores, RegisterClients clients, Prng prng)
    {
        _world = world;
        _prng = prng;
        _checker = stores.Checker;
        _clock = new ProgramClock(world, speed: 1);
        var regions = world.Groups.Keys.Select(RegionStores.RegionOf).ToArray();
        _directory = new RegionReports(world, clients, prng.Fork());
        _newUser = () =>
        {
            var reports = new RegionReports(world, clients, prng.Fork());
            return new RegionUser(new KeyValueStore(reports, RequestTimeout, _clock), _history, prng.Fork());
        };
        _newAgent = () => new MoveAgent(
            regions, _checker, new RegionReports(world, clients, prng.Fork()), RequestTimeout, _clock, prng.Fork());
        _transactions = world.Shape.Workload == SimulatedWorkload.Transactions
            ? new TransactionWorkload(
                world, clients, new Bank(_history), _checker.Busy, _checker.Transactions, prng.Fork())
            : null;
    }

    /// <summary>Clients stop to wait earlier. A canceled delay would continue on another thread.</summary>
    public static TimeSpan RequestTimeout => TimeSpan.FromHours(1);

    /// <summary>Begins.</summary>
    public void Start()
    {
        if (_transactions is not null)
        {
            Start(_transactions);
            return;
        }

        for (var i = 0; i < Users; i++)
        {
            Begin(RunUserAsync());
        }

        for (var i = 0; i < Agents; i++)
        {
            Begin(RepeatAsync(_newAgent().ActAsync, millisecondsMax: 30));
        }

        var store = new KeyValueStore(_directory, RequestTimeout, _clock);
        var expiry = new ExpiryJudge(store, _checker, _prng.Fork());
        Begin(RepeatAsync(() => TryAsync(expiry.ActAsync()), millisecondsMax: 30));
        Begin(RepeatAsync(() => TryAsync(CleanUpAsync()), millisecondsMax: 300));

        // A key that has expired in one region can then move to a region in which it would still be valid.
        if (_world.Options.HasFaults && _prng.Chance(1, 3))
        {
            foreach (var one in _world.Stores)
            {
                one.WallSkew = _prng.NextBelow(TimeSpan.FromSeconds(5));
            }
        }

        // Backups stop writes and moves, which the other checks need.
        if (_prng.Chance(1, 2))
        {
            var judge = new BackupJudge(_directory, _checker, RequestTimeout, _clock, _prng.Fork());
            Begin(RepeatAsync(() => TryAsync(judge.IncrementAsync()), millisecondsMax: 3));
            Begin(RepeatAsync(() => TryAsync(judge.SaveAsync()), millisecondsMax: 400));
        }
    }

    /// <summary>The clients and agents stop after their present request.</summary>
    public void Stop() => _hasStopped = true;

    /// <inheritdoc/>
    public void AwaitEnd(Recovery recovery) => recovery.AwaitClients(HaveAllEnded, Describe);

    /// <inheritdoc/>
    public SimulationReport Complete(SimulationReport report) => report with
    {
        IsJudged = Check() && report.IsJudged,
        Moves = _checker.Moves,
        Backups = _checker.Backups,
        Expiries = _checker.Expiries,
        Transactions = _checker.Transactions.All,
    };

    /// <summary>Whether no move is open, and all keys were read.</summary>
    public bool HaveAllEnded()
    {
        Sweep();
        _last ??= FinishAsync();
        if (_last.Exception?.InnerException is { } failure)
        {
            throw Failed(failure);
        }

        return _last.IsCompleted;
    }

    /// <summary>Says what is left to do.</summary>
    public string Describe() => _checker.HasOpenMove ? "a move is open (I-91)"
        : _tasks.Count > 0 ? $"{_tasks.Count} clients wait for regions (I-91)"
        : _transactions is { IsAudited: true } ? "a region has rows of unfinished writes (I-106)"
        : "the keys cannot be read (I-91)";

    /// <summary>Judges all answers. Returns false if the checks reached their limits.</summary>
    public bool Check() => _history.Check();

    // A write across regions needs several keys that neither move nor wait for a backup, so both are rarer.
    private void Start(TransactionWorkload transactions)
    {
        transactions.Start();
        var (agent, callers) = (_newAgent(), _prng.NextBetween(2, 4));
        Begin(RepeatAsync(MoveAsync, millisecondsMax: 10));
        Begin(RepeatAsync(() => TryAsync(CleanUpAsync()), millisecondsMax: 300));
        if (_prng.Chance(1, 2))
        {
            var judge = new BackupJudge(_directory, _checker, RequestTimeout, _clock, _prng.Fork());
            Begin(RepeatAsync(
                () => transactions.WantsBackup()
                    ? TryAsync(judge.SaveAsync(transactions.BeginBackup()))
                    : Task.CompletedTask,
                millisecondsMax: 20));
        }

        async Task MoveAsync()
        {
            await agent.ActAsync().ConfigureAwait(false);
            if (!_checker.HasOpenMove && ClientKeys.All.DistinctBy(_checker.OwnerOf).Skip(1).Any())
            {
                // The callers begin after the first split.
                for (; callers > 0; callers--)
                {
                    Begin(RunUserAsync());
                }

                await DelayAsync(_prng.NextBelow(300)).ConfigureAwait(false);
            }
        }
    }

    private Func<Task> NewAction() => _transactions?.NewCaller() ?? _newUser().ActAsync;

    // After a request that takes too long, another client continues. The request may still take effect, and succeed.
    private Task RunUserAsync()
    {
        var act = NewAction();
        return RepeatAsync(
            async () =>
            {
                var request = act();
                await Task.WhenAny(request, DelayAsync((int)_world.Options.ElectionTimeout.TotalMilliseconds * 2))
                    .ConfigureAwait(false);
                Sweep();
                if (request.IsCompleted || _tasks.Count >= (_transactions is null ? TasksMax : TransactionTasksMax))
                {
                    await request.ConfigureAwait(false);
                    return;
                }

                Begin(request);
                act = NewAction();
            },
            millisecondsMax: 20);
    }

    private async Task RepeatAsync(Func<Task> act, int millisecondsMax)
    {
        while (!_hasStopped)
        {
            await DelayAsync(1 + _prng.NextBelow(millisecondsMax)).ConfigureAwait(false);
            await act().ConfigureAwait(false);
        }
    }

    // Does the work of RegionTimers at any time, which must be safe.
    private async Task CleanUpAsync()
    {
        foreach (var region in _world.Groups.Keys.Select(RegionStores.RegionOf))
        {
            var replica = RegionStores.Find(_world.Stores[_prng.NextBelow(_world.Stores.Count)], region);
            if (replica?.Deadlines is var (expiry, _, hold, _, _)
                && (hold.IsOpen ? _hasStopped || _prng.Chance(1, 10) : expiry > 0 && !_hasStopped))
            {
                var command = hold.IsOpen ? RegionBackups.Encode(BackupStep.Release, hold.Backup) : KeyExpiry.Encode(2);
                await new RegionClient(_directory.Open(region), RequestTimeout, _clock)
                    .MoveAsync(command, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private static async Task TryAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // The next round tries again.
        }
    }

    private Task DelayAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), _clock);

    // Some clients wait for keys that move, and some agents still work.
    private async Task FinishAsync()
    {
        var (agent, begun) = (_newAgent(), _clock.GetTimestamp());
        while (_tasks.Count > 0 || _checker.HasOpenMove)
        {
            await agent.EndAllAsync().ConfigureAwait(false);

            // As in a real store, a hold can expire before it is released.
            var isLate = _clock.GetElapsedTime(begun).Ticks > 2 * RegionBackups.HoldTicks;
            await (isLate ? TryAsync(CleanUpAsync()) : Task.CompletedTask).ConfigureAwait(false);
            await DelayAsync(milliseconds: 10).ConfigureAwait(false);
        }

        CheckTable();
        if (_world.Options.Provoked == RareSituation.LateMove)
        {
            await _newAgent().AbandonMoveAsync().ConfigureAwait(false);
        }

        var reading = _transactions?.FinishAsync() ?? _newUser().ReadAllAsync();
        while (!reading.IsCompleted)
        {
            // A late copy of PrepareMove can still open a move. The agents of real stores never stop.
            if (_checker.HasOpenMove)
            {
                _world.Situations.Add(RareSituation.LateMove);
                await agent.EndAllAsync().ConfigureAwait(false);
            }

            // The audit is a write, and a hold does not expire while the clock of its leader is behind the log.
            await (_transactions is null ? Task.CompletedTask : TryAsync(CleanUpAsync())).ConfigureAwait(false);
            await DelayAsync(milliseconds: 10).ConfigureAwait(false);
        }

        await reading.ConfigureAwait(false);
    }

    // Reports can arrive in any order, and old ones again.
    private void CheckTable()
    {
        var reports = _checker.Reports.ToArray();
        var table = new RegionTable();
        for (var i = 0; i < reports.Length * 3; i++)
        {
            var isInOrder = i / reports.Length == 1;
            table.Add(reports[isInOrder ? i % reports.Length : _prng.NextBelow(reports.Length)]);
        }

        foreach (var key in ClientKeys.All)
        {
            if (table.Find(((Bytes)key).Span) != _checker.OwnerOf(key))
            {
                RegionChecker.Fail(
                    "I-91", _checker.OwnerOf(key), $"it owns {key}, but a client with all reports asks another region");
            }
        }
    }

    private void Begin(Task task) => _tasks.Add(task);

    private void Sweep() => _tasks.RemoveAll(task =>
    {
        if (task.Exception?.InnerException is { } failure)
        {
            throw Failed(failure);
        }

        return task.IsCompleted;
    });

    private static SimulationFailedException Failed(Exception failure) => failure as SimulationFailedException
        ?? new SimulationFailedException($"a client of regions failed: {failure}", failure);
}
