using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Routing;

/// <summary>Reads the routes of regions from the placement group.</summary>
internal sealed class RegionDirectory : IRegionDirectory
{
    private readonly Func<GroupId, IGroupChannel> _open;
    private readonly CommandClient<PlacementState> _placement;

    // Guards the version of the latest routes. If two callers read at the same time, a route can be read twice.
    private readonly Lock _gate = new();
    private ulong _since;

    /// <summary>A directory that opens channels to groups in this way.</summary>
    public RegionDirectory(Func<GroupId, IGroupChannel> open, TimeSpan requestTimeout, TimeProvider time)
    {
        _open = open;
        _placement = PlacementClient.Create(open(RegionNumber.Placement), requestTimeout, time);
    }

    /// <summary>Implements <see cref="SendTogether"/> for channels that have calls.</summary>
    public Action<Action> Together { get; init; } = static send => send();

    /// <summary>Returns random bits.</summary>
    public Func<ulong> NextRandom { get; init; } =
        static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <inheritdoc/>
    public UInt128 DrawBits() => new(NextRandom(), NextRandom());

    /// <inheritdoc/>
    public void SendTogether(Action send) => Together(send);

    /// <inheritdoc/>
    public IGroupChannel Open(GroupId region) => _open(region);

    /// <inheritdoc/>
    public async Task<IReadOnlyCollection<RegionRoute>> ReadRoutesAsync(
        bool wantsAll, ReadConsistency consistency, CancellationToken cancellation)
    {
        var routes = new List<RegionRoute>();
        ulong since;
        lock (_gate)
        {
            since = wantsAll ? 0 : _since;
        }

        while (true)
        {
            var changed = await _placement.ReadAsync(new ReadRoutes(since), consistency, cancellation)
                .ConfigureAwait(false);
            routes.AddRange(changed.Routes.Select(
                route => new RegionRoute(RegionNumber.ToGroup(route.Region), route.Keys?.Range, route.Version)));
            since = changed.Version;
            if (changed.IsComplete)
            {
                lock (_gate)
                {
                    _since = since;
                }

                return routes;
            }
        }
    }

    /// <inheritdoc/>
    public Task<ulong?> ReadSequenceFloorAsync(CancellationToken cancellation) =>
        _placement.ReadAsync(new ReadSequenceFloor(), ReadConsistency.Linearizable, cancellation).AsTask();

    // The continuations of tasks use the local queue of their thread, which runs the latest one first.
#pragma warning disable RS0030
    /// <inheritdoc/>
    public void Post(ICompletion work) =>
        ThreadPool.UnsafeQueueUserWorkItem(static one => one.Complete(), work, preferLocal: false);
#pragma warning restore RS0030

    /// <inheritdoc/>
    public Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
        _placement.ProposeAsync(SetRule.CommandOf(rule), term: null, cancellation).AsTask();
}
