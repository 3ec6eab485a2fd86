using System.Collections.Concurrent;
using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Engine;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Storage;

namespace Sampan.Regions.Health;

/// <summary>
/// Compares the keys in the replicas of each region, in the background. The leader names a time in the near future, and
/// each replica hashes its keys as they were before the first command of that time. So no entry is written. A
/// replica that differs from the majority stops, so that it can pass its keys to no other. Any thread.
/// </summary>
internal sealed class RegionComparison(StoreHost host, RegionStore store)
{
    // A leader reads at most so much on average, so a large store needs longer than one interval for all regions.
    private const int BytesPerSecond = 4 << 20;

    private static readonly TimeSpan _notice = TimeSpan.FromSeconds(1), _timeLimit = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<GroupId, string> _differences = new();

    // This store's last answer for each region. A verdict about another answer can concern keys that it has replaced.
    private readonly ConcurrentDictionary<GroupId, byte[]> _answers = new();

    /// <summary>Describes the first region whose replicas differ; null if none is known.</summary>
    public string? Warning => _differences.ToArray().OrderBy(one => one.Key).FirstOrDefault().Value;

    /// <summary>Answers <see cref="Question.RegionHash"/>. The answer is empty if there is no hash.</summary>
    public Task<byte[]> AnswerAsync(ByteReader question)
    {
        var (region, timeTicks) = (new GroupId(question.UInt64()), question.Int64());
        var answer = Task.FromResult<byte[]>([]);

        // As work of the jobs, it ends before the database is closed.
        host.Jobs.Begin("hash a region", region.Value, stopping => answer = TryHashAsync(region, timeTicks, stopping));
        return answer;
    }

    /// <summary>Answers <see cref="Question.Outvoted"/>. The answer is empty.</summary>
    public Task<byte[]> AcceptVerdictAsync(ByteReader question)
    {
        var region = new GroupId(question.UInt64());
        if (_answers.TryGetValue(region, out var own) && question.Raw(own.Length).SequenceEqual(own))
        {
            (host.ReplicaOf(region) as IStoppableReplica)?.Fail(RegionDatabase.DescribeRejection(region));
            host.Jobs.Begin("reject a region", region.Value, _ => host.RunBlockingAsync(
                "region-reject", () => store.Database.MaybeReject(region)));
        }

        return Task.FromResult<byte[]>([]);
    }

    /// <summary>Declares the job that compares each region that this store leads; none without an interval.</summary>
    public StoreJob[] DeclareJobs(TimeSpan? interval) => interval is { } time
        ? [StoreJob.Every(time, "compare regions", CompareAllAsync) with { IsDelayed = true, IsOptional = true }]
        : [];

    private async Task CompareAllAsync(CancellationToken stopping)
    {
        // In a fixed order, a store that restarts often would never reach its last regions.
        var all = store.Machines.All.Select(one => one.Key).Union(_differences.Keys);
        foreach (var region in all.OrderBy(_ => host.NextRandom()).ToArray())
        {
            await CompareAsync(region, stopping).ConfigureAwait(false);
        }
    }

    private async Task CompareAsync(GroupId region, CancellationToken stopping)
    {
        if (host.StatusOf(region) is not { Configuration.Members.Length: > 1 } status)
        {
            _differences.TryRemove(region, out _);
            return;
        }

        if (!status.IsLeader && !_differences.ContainsKey(region))
        {
            return;
        }

        var stores = Array.ConvertAll(status.Configuration.Members.ToArray(), member => member.Store.Value);
        var time = (ulong)(host.Time.GetUtcNow() + _notice).UtcTicks;
        var question = StoreQuestions.Encode(region.Value, time);
        var answers = await host.Questions.AskAsync(stores, Question.RegionHash, question, _timeLimit, stopping)
            .ConfigureAwait(false);

        // A replica that lags has another index. It is compared in a later pass.
        var comparable = answers.Where(one => one.Value.Length > sizeof(ulong))
            .GroupBy(one => BitConverter.ToUInt64(one.Value)).MaxBy(same => same.Count())?.ToArray() ?? [];
        var parties = comparable.GroupBy(one => Convert.ToHexString(one.Value), one => one.Key, StringComparer.Ordinal)
            .OrderBy(party => party.Count()).Select(party => party.ToArray()).ToArray();
        if (parties.Length > 1)
        {
            var names = parties.Select(store.Replicas.State.NamesOf).ToArray();
            host.Events.OnRemark(_differences[region] = $"the keys of region {RegionNumber.Of(region)} on "
                + $"{names[0]} differ from those on {string.Join(" and on ", names[1..])}");
            foreach (var outvoted in HashVote.FindOutvoted(parties, VotersOf(status.Configuration)))
            {
                byte[] verdict = [.. StoreQuestions.Encode(region.Value), .. answers[outvoted]];
                await host.Questions.AskAsync([outvoted], Question.Outvoted, verdict, stopping).ConfigureAwait(false);
            }
        }
        else if (comparable.Length == stores.Length)
        {
            _differences.TryRemove(region, out _);
        }

        var bytes = store.Database.EstimateBytes(new RegionKeys(region).All);
        await Task.Delay(TimeSpan.FromSeconds(bytes / BytesPerSecond), host.Time, stopping).ConfigureAwait(false);
    }

    private async Task<byte[]> TryHashAsync(GroupId region, long timeTicks, CancellationToken stopping)
    {
        try
        {
            var group = new LocalChannel(region, host).Group;
            using var cut = new RegionCut();
            await group.ReadAsync(new Visit(one => one.PlanCut(timeTicks, cut.Set)), ReadConsistency.Local, stopping)
                .ConfigureAwait(false);
            await Task.Delay(2 * _notice, host.Time, stopping).ConfigureAwait(false);
            await group.ReadAsync(new Visit(one => one.MaybeCut(one.AppliedIndex)), ReadConsistency.Local, stopping)
                .ConfigureAwait(false);
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var isComplete = await host.RunBlockingAsync("region-hash", () => TryAdd(cut.View, region, hash, stopping))
                .ConfigureAwait(false);
            if (!isComplete)
            {
                return [];
            }

            byte[] answer = [.. BitConverter.GetBytes(cut.Index), .. hash.GetHashAndReset()];
            _answers[region] = answer;
            return answer;
        }
        catch (RaftException)
        {
            return [];
        }
        catch (FileSystemException)
        {
            // The database has reported its damage.
            return [];
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    private static ulong[] VotersOf(Configuration members) =>
    [
        .. members.Members.ToArray().Where(one => members.IsVoter(one.Replica)).Select(one => one.Store.Value),
    ];

    private static bool TryAdd(IStorageView? view, GroupId region, IncrementalHash hash, CancellationToken stopping)
    {
        using var cursor = view?.ScanOnce(new RegionKeys(region).Range(KeyRange.All));
        while (!stopping.IsCancellationRequested && cursor?.Next() == true)
        {
            hash.AppendData(cursor.Key.Span);
            hash.AppendData(cursor.Value.Span);
        }

        return cursor is not null && !stopping.IsCancellationRequested;
    }

    private sealed class Visit(Action<RegionMachine> use) : IStateReader
    {
        public void Read(IStateMachine machine, LogId applied) => use(((DurableRegion)machine).Machine);
    }
}
