using Sampan.Base;
using Sampan.Engine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Sessions;
using Sampan.Testing.Regions;
using Sampan.Watches;

namespace Sampan.KeyValues.Tests.Fixture;

/// <summary>
/// Regions without replication in this process. Each command is applied at once; a test can lose answers.
/// </summary>
internal sealed class TestRegions(IRegionStorage? storage = null) : IRegionDirectory
{
    private readonly Dictionary<GroupId, Region> _regions = [];
    private readonly RegionMachineFactory _machines = new(storage ?? new SimulatedRegionStorage(), Id(0));
    private readonly Queue<ICompletion> _posted = new();

    /// <summary>How many of the next answers to commands are lost.</summary>
    public int LostAnswers { get; set; }

    /// <summary>How often all regions were asked for.</summary>
    public int Listings { get; private set; }

    /// <summary>The size of all answers to queries.</summary>
    public long ReadBytes { get; private set; }

    /// <summary>Runs once, after the next answer to a query was read and before the caller gets it.</summary>
    public Action? AfterRead { get; set; }

    /// <summary>Whether batches leave only with <see cref="RunPosted"/>. Otherwise they leave at once.</summary>
    public bool JoinsRequests { get; set; }

    /// <summary>The time of the next commands.</summary>
    public long TimeTicks { get; set; }

    /// <summary>How many commands and queries clients have sent.</summary>
    public int Requests { get; set; }

    /// <summary>Returns why a command is refused; null if it is applied.</summary>
    public Func<ReadOnlyMemory<byte>, RaftException?> Refuse { get; set; } = _ => null;

    /// <summary>Answers to commands wait for this task.</summary>
    public Task AnswerDelay { get; set; } = Task.CompletedTask;

    /// <summary>Returns a task for which a command with this first step waits before it is applied.</summary>
    public Func<TransactionStep, Task> DelayStep { get; set; } = _ => Task.CompletedTask;

    /// <summary>How many changed keys a poll finds in the region that begins with a key.</summary>
    public Func<Bytes, int> CountChanges { get; set; } = _ => 1;

    /// <summary>What each region waits for.</summary>
    public (GroupId Group, RegionDeadlines Rows)[] Deadlines =>
        [.. _regions.Select(one => (one.Key, ((RegionMachine)one.Value.Machine).Deadlines))];

    /// <summary>Whether a region has a row that is no record. A record stays until further steps follow.</summary>
    public bool HasIntents => _regions.Values
        .SelectMany(region => RegionResult.TryDecode(region.Answer(RowPage.EncodeQuery(backup: 0, after: 0)))!.Found)
        .Any(found => !TransactionRow.TryDecode(found.Value)!.IsRecord);

    public static GroupId Id(int region) => RegionNumber.ToGroup(RegionNumber.First + (ulong)region);

    public IGroupChannel Open(GroupId region)
    {
        if (!_regions.TryGetValue(region, out var found))
        {
            found = new Region(this, _machines.Create(region));
            _regions.Add(region, found);
        }

        return found;
    }

    public Task<IReadOnlyCollection<RegionRoute>> ReadRoutesAsync(
        bool wantsAll, ReadConsistency consistency, CancellationToken cancellation)
    {
        Listings++;
        return Task.FromResult<IReadOnlyCollection<RegionRoute>>(
            [.. _regions.Select(one => new RegionRoute(one.Key, one.Value.Report.Range, one.Value.Report.Version))]);
    }

    public void Post(ICompletion work)
    {
        if (JoinsRequests)
        {
            _posted.Enqueue(work);
            return;
        }

        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        work.Complete();
        SynchronizationContext.SetSynchronizationContext(context);
    }

    /// <summary>Runs all posted work. Without the test's context, its continuations run here too.</summary>
    public void RunPosted()
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        while (_posted.TryDequeue(out var work))
        {
            work.Complete();
        }

        SynchronizationContext.SetSynchronizationContext(context);
    }

    public Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
        throw new NotSupportedException("Rules need a placement group, so tests with real stores cover them.");

    /// <summary>Deletes all data, as if a new cluster had the same addresses.</summary>
    public void Clear()
    {
        foreach (var (id, region) in _regions)
        {
            _machines.Delete(id);
            region.Machine = _machines.Create(id);
        }
    }

    /// <summary>Opens all regions again from their storage.</summary>
    public void Restart()
    {
        foreach (var (id, region) in _regions)
        {
            region.Machine = _machines.Create(id);
        }
    }

    /// <summary>Deletes the replica of a region.</summary>
    public void Delete(int region)
    {
        _regions.Remove(Id(region));
        _machines.Delete(Id(region));
    }

    /// <summary>Replaces a region by a snapshot of the same region in other storage.</summary>
    public void Install(int region, TestRegions leader)
    {
        using var snapshot = MemorySnapshot.Of((RegionMachine)((Region)leader.Open(Id(region))).Machine);
        ((Region)Open(Id(region))).Machine.Install(snapshot);
    }

    /// <summary>Lets numeric operations share keys, as the members do after the first step.</summary>
    public void ShareKeys()
    {
        foreach (var region in _regions.Values)
        {
            region.Apply(RegionFormat.ShareNumbers());
        }
    }

    public RegionReport ReportOf(int region) => ((Region)Open(Id(region))).Report;

    /// <summary>Begins a move, which leaves the keys without a region.</summary>
    public void Prepare(int source, int target, KeyRange chunk)
    {
        var move = new OpenMove(Id(target), ReportOf(source).Version, chunk);
        Assert.Equal(RegionStatus.Done, Apply(source, RegionFormat.PrepareMove(move)).Status);
    }

    /// <summary>Completes the open move of a region.</summary>
    public void Finish(int source)
    {
        var from = (Region)Open(Id(source));
        var target = (int)(RegionNumber.Of(from.Report.Move!.Value.Target) - RegionNumber.First);
        var outcome = Apply(target, from.Answer(RegionFormat.ReadChunk())).Outcome!.Value;
        Assert.True(outcome.IsMoved);
        Apply(source, RegionFormat.FinishMove(outcome));
    }

    public void Move(int source, int target, string start, string? end)
    {
        Bytes first = start;
        Bytes last = end ?? string.Empty;
        Move(source, target, end is null ? KeyRange.From(first.Memory) : KeyRange.Between(first.Memory, last.Memory));
    }

    public void Move(int source, int target, KeyRange chunk)
    {
        Prepare(source, target, chunk);
        Finish(source);
    }

    public RegionResult Apply(int region, ReadOnlyMemory<byte> command) =>
        RegionResult.TryDecode(((Region)Open(Id(region))).Apply(command))!;

    private sealed class Region(TestRegions all, IStateMachine machine) : IGroupChannel
    {
        private readonly Lock _gate = new();
        private ulong _index;

        public IStateMachine Machine { get; set; } = machine;

        public RegionReport Report => ((RegionMachine)Machine).Report;

        public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            all.Requests++;
            if (RegionFormat.StepsOf(command) is [var step, ..])
            {
                await all.DelayStep(step).WaitAsync(cancellation);
            }

            var result = all.Refuse(command) is { } refusal ? throw refusal : Apply(command.ToArray());
            if (all.LostAnswers > 0)
            {
                all.LostAnswers--;
                throw new RaftException(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, "the answer was lost");
            }

            await all.AnswerDelay;
            return result;
        }

        public ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            var answer = Answer(query);
            all.Requests++;
            all.ReadBytes += answer.Length;
            (var after, all.AfterRead) = (all.AfterRead, null);
            after?.Invoke();
            return new ValueTask<ReadResult>(new ReadResult(new LogId(1, _index), answer, View: null));
        }

        public ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation)
        {
            var owned = poll.Keys.Within(Report.Range!.Value);
            return new(new PollAnswer(new WatchCursor((ulong)GetHashCode() + 1, 0))
            {
                Stale = [.. Enumerable.Repeat(KeyRange.Of(owned.Start.Span), all.CountChanges(owned.Start))],
                Rest = poll.Keys.EndsAfter(owned) ? poll.Keys.After(owned) : null,
            });
        }

        public ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> command)
        {
            lock (_gate)
            {
                var context = new ApplyContext();
                context.Begin(++_index, all.TimeTicks);
                context.Add(isResultWanted: true);
                Machine.Apply(context, [new Command(new LogId(1, _index), all.TimeTicks, command)]);
                return context.ResultOf(0);
            }
        }

        public byte[] Answer(ReadOnlyMemory<byte> query)
        {
            lock (_gate)
            {
                var context = new ReadContext();
                Machine.Read(context, query);
                using var view = (IAnswer)context.View!;
                return view.ReadAnswer().ToArray();
            }
        }
    }
}
