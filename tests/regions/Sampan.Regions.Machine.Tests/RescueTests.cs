using Sampan.Base;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Rescue;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.TestSupport.Levels;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Machine.Tests;

/// <summary>
/// Purpose: however far the regions have applied their logs, and whichever are lost, a rescue gives each key one owner,
/// with the newest value that any region had.
/// </summary>
public sealed class RescueTests
{
    private const int Regions = 5;
    private const ulong Least = 1_000_000;

    private static readonly string[] _keys = [.. "abcdefgh".Select(key => $"{key}")];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Level", "Sweep")]
    public void Each_key_gets_one_owner_and_its_newest_value(bool isRecovery)
    {
        var kinds = new SortedSet<string>(StringComparer.Ordinal);
        for (var seed = 1UL; seed <= (ulong)TestLevel.Cases(300); seed++)
        {
            var prng = new Prng(seed);
            var (regions, lost) = (new List<TestRegion>(), new HashSet<TestRegion>());
            foreach (var region in Live(prng))
            {
                // Without a recovery, regions with a majority have all of their log.
                var fate = prng.NextBelow(4);
                if (fate > 0)
                {
                    regions.Add(Replay(region, isRecovery || fate == 1 ? 1 + prng.NextBelow(region.Log.Count) : null));
                    lost.UnionWith(fate == 1 ? [regions[^1]] : []);
                }
            }

            var newest = _keys.Select(key => regions.Select(region => Stored(region, key)).Append(0).Max()).ToArray();
            Rescue(regions, lost, isRecovery, kinds);
            foreach (var (key, value) in _keys.Zip(newest))
            {
                var owners = regions.Except(lost).Where(region => region.Get(key) != "NotHere").ToArray();
                Assert.True(owners.Length == 1, $"seed {seed}: {key} has {owners.Length} owners");
                Assert.Equal((seed, key, value), (seed, key, Stored(owners[0], key)));
            }

            Assert.All(
                isRecovery ? regions.Except(lost) : [],
                region => Assert.True(region.Machine.Report is { Version: >= Least, Revision: >= Least }));
        }

        Assert.Superset(new HashSet<string> { "before", "after", "new region", "no copy", "trim", "abort" }, kinds);
    }

    // Values rise with each write. The last move remains open after any of its steps.
    private static TestRegion[] Live(Prng prng)
    {
        TestRegion[] regions = [.. Enumerable.Range(1, Regions).Select(id => new TestRegion((ulong)id, id == 1))];
        for (var round = 1; ; round++)
        {
            foreach (var (region, key) in regions.SelectMany(region => _keys.Select(key => (region, key))))
            {
                _ = region.Get(key) == "NotHere" ? null : region.Put(key, $"{round}");
            }

            var (source, target) = (regions[prng.NextBelow(Regions)], regions[prng.NextBelow(Regions)]);
            var search = new ChunkSearch
            {
                IsAtEnd = prng.NextBelow(4) > 0,
                MayEmptyRegion = true,
                FirstKey = Bytes(_keys[prng.NextBelow(_keys.Length)]),
            };
            if (source == target || source.Read(RegionFormat.FindChunk(search)).Chunk is not { } chunk)
            {
                continue;
            }

            source.ApplyMove(RegionFormat.PrepareMove(new OpenMove(target.Id, source.Machine.Report.Version, chunk)));
            var outcome = round > 30 && prng.NextBelow(2) == 0 ? null : target.ApplyMove(source.IngestEntry()).Outcome;
            if (round > 30 || outcome is not { } decided)
            {
                return regions;
            }

            source.ApplyMove(RegionFormat.FinishMove(decided));
        }
    }

    private static TestRegion Replay(TestRegion region, int? entries)
    {
        var replica = new TestRegion(region.Id.Value, region.Id.Value == 1);
        replica.ApplyAll([.. region.Log.Take(entries ?? int.MaxValue).Skip(1)]);
        return replica;
    }

    // Reads the storage, so it also finds keys that the region does not serve.
    private static int Stored(TestRegion region, string key) =>
        region.Storage.TryRead(new RegionKeys(region.Id).Key(Bytes(key).Span), out var stored)
            ? int.Parse(StoredValue.Decode(stored).Value.Span, null)
            : 0;

    private static void Rescue(
        List<TestRegion> regions, HashSet<TestRegion> lost, bool isRecovery, SortedSet<string> kinds)
    {
        for (var version = Least; ; version += 2)
        {
            Assert.InRange(version, Least, Least + 100);
            RangeClaim[] claims =
                [.. regions.Select(one => new RangeClaim(one.Id, one.Machine.Report, default, lost.Contains(one)))];
            var step = RescueSteps.FindNext(claims, isRecovery ? Least : 0);
            var changed = (step as RescueStep.Repair)?.Region ?? (step as RescueStep.Copy)?.Region;
            var region = regions.Find(one => one.Id == changed?.Region);
            if (step is RescueStep.Repair repair && region is not null)
            {
                var report = repair.Region.Report;
                kinds.Add(report.Range is { } range && repair.Kept?.Includes(range) == true ? "abort" : "trim");
                region.Apply(RegionFormat.Repair(report.Version, repair.Kept, repair.IsOwner ? version : 0));
            }
            else if (step is RescueStep.Copy copy && region is { Machine.Report.Move: null })
            {
                var source = regions.Find(one => one.Id == copy.Source?.Region);
                kinds.Add(source is null ? "no copy" : copy.IsBefore ? "before" : "after");
                var keys = new OpenMove(region.Id, version, copy.Keys);
                region.Apply(source?.Answer(RegionFormat.CopyChunk(keys, new ChunkSearch { IsAtEnd = copy.IsBefore }))
                    ?? IngestEntry.EncodeCopy(keys, new RegionKeys(region.Id), view: null));
            }
            else if (step is not null && region is null)
            {
                kinds.Add("new region");
                regions.Add(new TestRegion(version));
            }
            else if (regions.Except(lost).FirstOrDefault(one => one.Machine.Report.Move is not null) is
            { Machine.Report.Move: { } move } source)
            {
                // An agent ends a move between two working regions.
                var decided = regions.Except(lost).Single(one => one.Id == move.Target)
                    .ApplyMove(RegionFormat.AbortMove(source.Id, move.Version));
                source.Apply(RegionFormat.FinishMove(Assert.NotNull(decided.Outcome)));
            }
            else
            {
                return;
            }
        }
    }
}
