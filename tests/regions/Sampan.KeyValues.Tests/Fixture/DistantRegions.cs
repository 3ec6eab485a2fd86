using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Routing;
using Sampan.Sessions;

namespace Sampan.KeyValues.Tests.Fixture;

/// <summary>Regions whose answers take a long time. Reads wait for intents near the regions, as in a member.</summary>
internal sealed class DistantRegions(TestRegions regions, TimeSpan roundTrip, TimeProvider time) : IRegionDirectory
{
    /// <summary>Completes when the test has moved its clock so far.</summary>
    public static Task PassAsync(TimeSpan duration, TimeProvider time)
    {
        var passed = new TaskCompletionSource();
        time.CreateTimer(_ => passed.SetResult(), state: null, duration, Timeout.InfiniteTimeSpan);
        return passed.Task;
    }

    public IGroupChannel Open(GroupId region) => new Channel(regions.Open(region), roundTrip, time);

    public Task<IReadOnlyCollection<RegionRoute>> ReadRoutesAsync(
        bool wantsAll, ReadConsistency consistency, CancellationToken cancellation) =>
        regions.ReadRoutesAsync(wantsAll, consistency, cancellation);

    public void Post(ICompletion work) => regions.Post(work);

    public Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
        regions.SetRuleAsync(rule, cancellation);

    private sealed class Channel(IGroupChannel region, TimeSpan roundTrip, TimeProvider time) : IGroupChannel
    {
        public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
        {
            await PassAsync(roundTrip, time);
            return await region.ProposeAsync(command, term, cancellation);
        }

        public async ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
        {
            await PassAsync(roundTrip, time);
            return await IntentReads.ReadAsync(region, query, consistency, time, cancellation);
        }
    }
}
