using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Routing;
using Sampan.Simulation.Programs;
using Sampan.Simulation.Regions;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Transactions;

/// <summary>
/// The callers of writes across regions, and the members' job that completes abandoned writes. At the end, the keys
/// match the books, and no intent or record is left (I-106).
/// </summary>
internal sealed class TransactionWorkload(
    SimulationWorld world, RegisterClients clients, Bank bank, BusyKeys busy, TransactionCounts counts, Prng prng)
{
    private static readonly TimeSpan _realInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _shortestInterval = TimeSpan.FromMilliseconds(30);

    private readonly ProgramClock _clock = new(world, speed: 1);
    private readonly List<StepProcess> _processes = [];
    private readonly Dictionary<StoreId, Member> _members = [];
    private readonly uint _commandsPerFault = 16U << prng.NextBelow(3);

    // Some runs stand for a cluster during an upgrade, whose regions begin to share keys late or never.
    private readonly uint _checksPerSharing = prng.Chance(3, 4) ? 1U : 30U;
    private readonly uint _busyInFour = (uint)prng.NextBelow(4);

    private BankCaller? _observer;

    // Members may take a write for abandoned at any time. The faults of a run last only seconds, so they do it early.
    private TimeSpan _interval = _shortestInterval * (1 << prng.NextBelow(4));

    /// <summary>Whether all keys were read, so that only rows can be left.</summary>
    public bool IsAudited { get; private set; }

    /// <summary>Begins the members' job, and the faults of their clocks.</summary>
    public void Start()
    {
        CheckMembers();
        if (world.Options.HasFaults && prng.Chance(1, 3))
        {
            PlanClockJump();
        }
        else if (world.Options.HasFaults && prng.Chance(1, 2))
        {
            // A home can then delete an abort, and move to a region in which the deadline has not passed.
            world.Stores[0].WallSkew = TimeSpan.FromMinutes(1);
        }
    }

    /// <summary>Returns the action of a new caller, which restarts after each crash.</summary>
    public Func<Task> NewCaller()
    {
        var (process, caller, adder) = StartCaller();
        var observer = _observer ??= StartCaller(hasFaults: false).Caller;
        return () =>
        {
            (process, caller, adder) = process.Clock.HasEnded ? StartCaller() : (process, caller, adder);
            var action = prng.Chance(_busyInFour, 4) ? adder.ActAsync() : caller.ActAsync(observer);
            return Task.WhenAny(action, process.Ended).Unwrap();
        };
    }

    /// <summary>Draws whether a backup begins now. Most begin while a committed write still has its intents.</summary>
    public bool WantsBackup() => prng.Chance(1, counts.HasUnappliedCommit ? 2U : 200U);

    /// <summary>Records that a backup begins, and returns the check of its keys.</summary>
    public Action<List<FoundKey>> BeginBackup()
    {
        var (call, check) = (bank.Begin(Bank.Lists, []), busy.BeginRead("a backup", BusyKeys.All));
        return keys =>
        {
            check(keys);
            var values = keys.ToDictionary(
                found => $"{new Bytes(found.Key)}", found => $"{new Bytes(found.Value)}", StringComparer.Ordinal);
            bank.Audit("a backup", call, values.GetValueOrDefault);
            if (Bank.Accounts.Any(values.ContainsKey))
            {
                counts.Add(TransactionEvent.BackupChecked);
            }
        };
    }

    /// <summary>Checks all keys, and waits until no region has a row. The callers have stopped.</summary>
    public async Task FinishAsync()
    {
        while (!await StartCaller().Caller.TryAuditAsync().ConfigureAwait(false))
        {
            await Task.Delay(_shortestInterval, _clock).ConfigureAwait(false);
        }

        // An abort stays until its deadline, which a wrong clock may have set.
        (IsAudited, _interval) = (true, _shortestInterval);
        foreach (var store in world.Stores)
        {
            store.WallSkew = TimeSpan.FromDays(30);
        }

        while (world.Groups.Keys.Any(group => !world.TryGetLeader(group, out var leader)
            || RegionStores.Find(leader.Store, RegionStores.RegionOf(group))?.Deadlines.OldestRow != 0))
        {
            await Task.Delay(_shortestInterval, _clock).ConfigureAwait(false);
        }

        _clock.End();
        _processes.ForEach(process => process.End());
    }

    private (StepProcess Process, RegionReports Directory) StartProcess(bool isCaller, bool hasFaults = true)
    {
        var process = new StepProcess(world, counts, prng.Fork())
        {
            CommandsPerFault = isCaller ? _commandsPerFault : _commandsPerFault * 4,
            HasFaults = hasFaults && world.Options.HasFaults,
            IsCaller = isCaller,
        };
        _processes.Add(process);
        return (process, new RegionReports(world, clients, prng.Fork()) { Connect = process.Connect });
    }

    private (StepProcess Process, BankCaller Caller, BusyCaller Adder) StartCaller(bool hasFaults = true)
    {
        var (process, directory) = StartProcess(isCaller: true, hasFaults);
        process.Clock.WallOffset = TimeSpan.FromSeconds(prng.Chance(1, 4) ? prng.NextBetween(-100, 100) : 0);
        var store = new KeyValueStore(directory, RegionWorkload.RequestTimeout, process.Clock);
        return (
            process,
            new BankCaller(store, bank, counts, process.Clock, prng.Fork()),
            new BusyCaller(store, busy, process.Clock, prng.Fork()));
    }

    private void CheckMembers()
    {
        foreach (var store in world.Stores)
        {
            if (_members.TryGetValue(store.Id, out var member) && (!store.IsUp || member.Run != store.ProcessRun))
            {
                member.Process.End();
                _members.Remove(store.Id);
            }

            if (!store.IsUp)
            {
                continue;
            }

            if (!_members.TryGetValue(store.Id, out member))
            {
                var (process, directory) = StartProcess(isCaller: false);
                var router = new RegionRouter(directory, RegionWorkload.RequestTimeout, process.Clock);
                var job = new AbandonedWrites(router, process.Clock) { Patience = _shortestInterval / 2 };
                _members[store.Id] = member = new(store.ProcessRun, process, job, directory);
            }

            member.Process.Clock.WallOffset = store.WallSkew;
            member.Job.Check(ListLed(store));
            foreach (var (region, _) in ListLed(store).Where(one => !one.Item2.SharesNumbers))
            {
                // A member of version 0.4 can first let only the additions share keys.
                var command = _checksPerSharing > 1 && prng.Chance(1, 2)
                    ? RegionFormat.Command(RegionCommandKind.ShareKeys, new ByteWriter())
                    : RegionFormat.ShareNumbers();
                _ = prng.Chance(1, _checksPerSharing)
                    ? member.Regions.Open(region).ProposeAsync(command, term: null, default).AsTask()
                    : null;
            }
        }

        // In a slow cluster, impatient members would abort every attempt.
        if (world.HaveFaultsStopped && !IsAudited)
        {
            _interval = _interval * 1.2 < _realInterval ? _interval * 1.2 : _realInterval;
        }

        _clock.PlanAfter(_interval, CheckMembers);
    }

    private IEnumerable<(GroupId, RegionDeadlines)> ListLed(SimulatedStore store)
    {
        foreach (var group in world.Groups.Keys)
        {
            if (store.Groups?.TryGet(group, out var found) == true && found.Status.IsLeader
                && RegionStores.Find(store, RegionStores.RegionOf(group)) is { } region)
            {
                yield return (RegionStores.RegionOf(group), region.Deadlines);
            }
        }
    }

    // Deadlines pass within a short run, in all regions or only in some.
    private void PlanClockJump() => _clock.PlanAfter(prng.NextBelow(TimeSpan.FromSeconds(1)), () =>
    {
        if (!world.HaveFaultsStopped)
        {
            var latest = world.Stores.Max(store => store.WallSkew) + new TimeSpan(RegionTransactions.LifeTicks);
            var movesAll = prng.Chance(1, 2);
            foreach (var store in world.Stores.Where(_ => movesAll || prng.Chance(1, 2)))
            {
                store.WallSkew = latest;
            }

            PlanClockJump();
        }
    });

    private readonly record struct Member(ulong Run, StepProcess Process, AbandonedWrites Job, RegionReports Regions);
}
