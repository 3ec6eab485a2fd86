using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Sessions;

namespace Sampan.Regions.Agents;

/// <summary>Proposes what the schedulers find, in the terms in which this store leads the placement group.</summary>
internal sealed class PlacementLeader
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _firstReports = TimeSpan.FromSeconds(10);

    private readonly StoreHost _host;
    private readonly PlacementOptions _options;

    /// <summary>Creates it for a store.</summary>
    public PlacementLeader(StoreHost host, PlacementOptions options)
    {
        _host = host;
        _options = options;
    }

    /// <summary>Decides until the term ends. A new leader measures the silence of stores from zero.</summary>
    public async Task LeadAsync(LeaderTerm term)
    {
        var client = new CommandClient<PlacementState>(
            PlacementCommands.CreateSet(), new LocalChannel(RegionNumber.Placement, _host), _interval * 5, _host.Time);
        var reader = new PlacementReader();
        var heard = new Dictionary<ulong, long>();
        var begun = _host.Time.GetTimestamp();
        string[] obstacle = [];
        while (_host.Groups is { } groups && groups.TryGet(RegionNumber.Placement, out var placement))
        {
            try
            {
                // The leader has the latest state. A decision of a former one is refused because of its term.
                var state = await reader.ReadAsync(placement, term.Ended).ConfigureAwait(false);
                if (state.Regions.Values.Any(region => region.Report?.Voters.All(state.Stores.ContainsKey) == false)
                    && _host.Time.GetElapsedTime(begun) < _firstReports)
                {
                    // In a new cluster, a store without a report would count as removed.
                    await Task.Delay(_interval, _host.Time, term.Ended).ConfigureAwait(false);
                    continue;
                }

                var overview = new ClusterOverview(state, Measure(state, heard), _host.Time.GetUtcNow(), _options);
                var isRescue = state.Rescue > 0
                    || state.RecoveryGeneration != placement.Status.Configuration.RecoveryGeneration;
                string[] warnings = isRescue ? obstacle : [.. PlacementWarnings.Find(overview)];
                if (!warnings.SequenceEqual(state.Warnings))
                {
                    await client.ProposeAsync(new SetWarnings(warnings), term.Token, term.Ended).ConfigureAwait(false);
                }

                obstacle = [];
                if (FindRemoved(state, placement.Status) is { } removed)
                {
                    await client.ProposeAsync(new RemoveStore(removed), term.Token, term.Ended).ConfigureAwait(false);
                    continue;
                }

                if (isRescue)
                {
                    await new RegionRescue(_host, groups, placement, client, term).RunAsync().ConfigureAwait(false);
                    continue;
                }

                if (PlacementScheduler.FindNext(overview) is { } decision)
                {
                    await client.ProposeAsync(decision, term.Token, term.Ended).ConfigureAwait(false);
                    continue;
                }
            }
            catch (CommandException)
            {
                // The region has changed since the state was read.
            }
            catch (RaftException exception)
            {
                // A disk is slow, or a region has no leader yet, for example.
                obstacle = [$"the rescue is retried: {exception.Message}"];
            }

            await Task.Delay(_interval, _host.Time, term.Ended).ConfigureAwait(false);
        }
    }

    // The members of the placement group are the stores of the cluster. A store reports only after it has joined.
    private static ulong? FindRemoved(PlacementState state, GroupStatus status)
    {
        if (status.Configuration.IsJoint || !status.IsConfigurationCommitted)
        {
            return null;
        }

        var members = new HashSet<ulong>();
        foreach (var member in status.Configuration.Members)
        {
            members.Add(member.Store.Value);
        }

        return state.Stores.Values.FirstOrDefault(
            store => !store.IsRemoved && !members.Contains(store.Report.Store))?.Report.Store;
    }

    private Dictionary<ulong, TimeSpan> Measure(PlacementState state, Dictionary<ulong, long> heard)
    {
        var silence = new Dictionary<ulong, TimeSpan>();
        foreach (var store in state.Stores.Keys)
        {
            var isConnected = store == _host.Store?.Identity.Store.Value
                || _host.Transport?.IsConnected(new StoreId(store)) == true;
            if (isConnected || !heard.TryGetValue(store, out var since))
            {
                since = _host.Time.GetTimestamp();
                heard[store] = since;
            }

            silence[store] = _host.Time.GetElapsedTime(since);
        }

        return silence;
    }
}
