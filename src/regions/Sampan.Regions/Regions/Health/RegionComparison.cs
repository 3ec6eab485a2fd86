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
/// each replica hashes its keys as they were before the first command of that time. So no entry is written. Any thread.
/// </summary>
internal sealed class RegionComparison(StoreHost host, RegionStore store)
{
    // A leader reads at most so much on average, so a large store needs longer than one interval for all regions.
    private const int BytesPerSecond = 4 << 20;

    private static readonly TimeSpan _notice = TimeSpan.FromSeconds(1), _timeLimit = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<GroupId, string> _differences = new();

    // Guards the answers in progress. The job waits for them, because the database is closed after it.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, Task> _answering = [];
    private CancellationToken _stopping = new(canceled: true);

    /// <summary>Describes the first region whose replicas differ; null if none is known.</summary>
    public string? Warning => _differences.ToArray().OrderBy(one => one.Key).FirstOrDefault().Value;

    /// <summary>Answers <see cref="Question.RegionHash"/>. The answer is empty if there is no hash.</summary>
    public Task<byte[]> AnswerAsync(BinaryReader question)
    {
        var region = new GroupId(question.ReadUInt64());
        var timeTicks = question.ReadInt64();
        lock (_gate)
        {
            if (_stopping.IsCancellationRequested || _answering.GetValueOrDefault(region) is { IsCompleted: false })
            {
                return Task.FromResult<byte[]>([]);
            }

            var answer = TryHashAsync(region, timeTicks, _stopping);
            _answering[region] = answer;
            return answer;
        }
    }

    /// <summary>A job: compares each region that this store leads once per interval; none if that is null.</summary>
    public async Task RunAsync(TimeSpan? interval, CancellationToken stopping)
    {
        lock (_gate)
        {
            _stopping = stopping;
        }

        try
        {
            while (true)
            {
                await Task.Delay(interval ?? Timeout.InfiniteTimeSpan, host.Time, stopping).ConfigureAwait(false);

                // In a fixed order, a store that restarts often would never reach its last regions.
                var all = store.Machines.All.Select(one => one.Key).Union(_differences.Keys);
                foreach (var region in all.OrderBy(_ => host.NextRandom()).ToArray())
                {
                    await CompareAsync(region, stopping).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            await EndAnswersAsync().ConfigureAwait(false);
        }
    }

    private Task EndAnswersAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(_answering.Values);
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
        var question = StoreQuestions.Encode(writer => Array.ForEach([region.Value, time], writer.Write));
        var answers = await host.Questions.AskAsync(stores, Question.RegionHash, question, _timeLimit, stopping)
            .ConfigureAwait(false);

        // A replica that lags has another index. It is compared in a later pass.
        var comparable = answers.Where(one => one.Value.Length > sizeof(ulong))
            .GroupBy(one => BitConverter.ToUInt64(one.Value)).MaxBy(same => same.Count())?.ToArray() ?? [];
        var parties = comparable.GroupBy(one => Convert.ToHexString(one.Value), one => one.Key, StringComparer.Ordinal)
            .OrderBy(party => party.Count()).Select(store.Replicas.State.NamesOf).ToArray();
        if (parties.Length > 1)
        {
            host.Events.OnRemark(_differences[region] = $"the keys of region {RegionNumber.Of(region)} on "
                + $"{parties[0]} differ from those on {string.Join(" and on ", parties[1..])}");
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
            return isComplete ? [.. BitConverter.GetBytes(cut.Index), .. hash.GetHashAndReset()] : [];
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
