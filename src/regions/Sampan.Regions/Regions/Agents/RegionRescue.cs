using Sampan.Base;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Rescue;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Recovery;
using Sampan.Regions.Transactions;
using Sampan.Routing;
using Sampan.Sessions;

namespace Sampan.Regions.Agents;

/// <summary>
/// Executes <see cref="RescueSteps"/> on the placement leader. After a <see cref="RaftException"/>, the caller begins
/// again with a new object. <see cref="QueueRescue"/> does the part for queue regions.
/// </summary>
internal sealed class RegionRescue(
    StoreHost host, IGroupDirectory groups, IRaftGroup placement, CommandClient<PlacementState> client, LeaderTerm term)
{
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(200);

    private readonly PlacementCopier _copier = new();
    private readonly Configuration _cluster = placement.Status.Configuration;

    // The most advanced replica of each region; null if no store has one.
    private readonly SortedDictionary<ulong, RangeClaim?> _found = [];
    private PlacementState _state = new();

    // Above all versions and revisions so far. It begins with the time in microseconds, so it is also above those that
    // were lost: clients accept the new owners, and fencing tokens still rise.
    private ulong _version = (ulong)(host.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / 10;

    // After a recovery, the regions of which other stores have replicas.
    private SortedSet<ulong> _elsewhere = [];

    // The point from which a recovery continues; null if the regions keep what they have.
    private RecoveryPoint? _point;

    /// <summary>The regions of this store, for its recovery point.</summary>
    public RegionStore? Store { get; init; }

    /// <summary>Returns when each key has one owner, or when the rescue has ended with a reason why not.</summary>
    /// <returns>Null, or a warning that says why a recovery waits for an administrator.</returns>
    public async Task<string?> RunAsync(IPlacedQueue? queue)
    {
        _state = await _copier.ReadAsync(placement, term.Ended).ConfigureAwait(false);
        var isRecovery = IsRecovery;
        var stores = _cluster.Members.ToArray().Select(member => member.Store).ToArray();
        if (isRecovery)
        {
            _elsewhere = await new Survivors(host, groups, _cluster).ListOthersAsync(_state, term.Ended)
                .ConfigureAwait(false);
            if (await MaybeHandOverAsync(stores).ConfigureAwait(false))
            {
                return null;
            }

            // Only an administrator gives up data, because another member may still have it.
            if (_state.Rescue == 0 && await FindMissingAsync(stores, queue).ConfigureAwait(false) is [_, ..] missing)
            {
                return PlacementWarnings.OfRecovery(missing);
            }
        }

        await ProposeAsync(new BeginRescue("the cluster was recovered")).ConfigureAwait(false);
        await ExecuteAsync(stores, queue, isRecovery).ConfigureAwait(false);
        return null;
    }

    /// <summary>Whether a recovered store has created the first region again, with all keys and no values.</summary>
    public static bool IsAnew(RegionReport found, StoreId store, KnownRegion? known)
    {
        if (found is not { Version: 1, Revision: 0, Range: not null } || known?.Report is not { } report)
        {
            return false;
        }

        return report.Version > 1 || !report.Voters.Concat(report.Learners).Contains(store.Value);
    }

    private async Task ExecuteAsync(StoreId[] stores, IPlacedQueue? queue, bool isRecovery)
    {
        var absent = stores.Where(store => !host.CanReach(store)).ToArray();
        if (absent.Length > 0 && !isRecovery)
        {
            var failure = $"there is no connection to {_state.NamesOf(absent.Select(store => store.Value))}, which may "
                + "have the newest data. Start each member, or remove it if it is lost";
            await ProposeAsync(new EndRescue([], 0, 0, failure)).ConfigureAwait(false);
            return;
        }

        var claims = await ReadClaimsAsync(stores).ConfigureAwait(false);
        var recovered = isRecovery ? ++_version : 0;
        var writes = new RescuedWrites(
            claims, isRecovery, _state, host.Events.OnRemark, decision => ProposeAsync(decision).AsTask());
        var latest = isRecovery ? FindPoint() : null;
        _point = isRecovery && await MaybeRecordPointAsync(claims, latest).ConfigureAwait(false) ? latest : null;
        await (_point is null ? writes.ListAsync(ReadAsync) : Task.CompletedTask).ConfigureAwait(false);

        // A cluster that only uses the message queue gets no region of keys.
        var hasKeys = claims.Count > 0 || RegionReplicas.HasKeys(_state, host);
        while (hasKeys
            && RescueSteps.FindNext(claims, recovered) is var step && (step is not null || !AreReported(claims)))
        {
            if (step is RescueStep.Copy { Keys: var keys } && !isRecovery)
            {
                await (Store?.PrepareRescueAsync(keys, term.Ended) ?? Task.CompletedTask).ConfigureAwait(false);
                await MaybeRecordPointAsync(claims, point: null).ConfigureAwait(false);
            }

            await (step switch
            {
                RescueStep.Repair repair => RepairAsync(repair),
                RescueStep.Copy copy => CopyAsync(copy, writes),
                _ => Task.Delay(_interval, host.Time, term.Ended),
            }).ConfigureAwait(false);
            claims = await ReadClaimsAsync(stores).ConfigureAwait(false);
        }

        await RewindAsync(claims).ConfigureAwait(false);
        await OfQueue.RunAsync(stores, queue, isRecovery).ConfigureAwait(false);
        ulong[] lost = [.. _found.Where(found => hasKeys && found.Value?.IsLost != false).Select(one => one.Key)];
        await ProposeAsync(new EndRescue(lost, _cluster.RecoveryGeneration, recovered)).ConfigureAwait(false);
    }

    private StoreId Self => host.Self;

    private bool IsRecovery => _cluster.RecoveryGeneration != _state.RecoveryGeneration;

    private QueueRescue OfQueue => new(host, groups, placement, client, term) { Elsewhere = _elsewhere, Store = Store };

    // Returning to the point of this store would discard what other survivors have.
    private RecoveryPoint? FindPoint() => _elsewhere.Count == 0 ? Store?.Points?.FindLatest(_state) : null;

    // Only a recovered member can have a recovery point.
    private async Task<bool> MaybeHandOverAsync(StoreId[] stores)
    {
        if (FindRecovered(await ReadClaimsAsync(stores).ConfigureAwait(false)) is not { } other)
        {
            return false;
        }

        await placement.TransferLeadershipAsync(other, term.Ended).ConfigureAwait(false);
        return true;
    }

    // Names the keys and the partitions of which no member has a copy.
    private async Task<string[]> FindMissingAsync(StoreId[] stores, IPlacedQueue? queue)
    {
        var claims = await ReadClaimsAsync(stores).ConfigureAwait(false);
        var hasKeys = claims.Count > 0 || RegionReplicas.HasKeys(_state, host);
        var isRewound = FindPoint() is not null && MayHavePartialWrites(claims);
        var keys = hasKeys && !isRewound ? RescueSteps.FindMissing(claims) : [];
        var partitions = await OfQueue.FindMissingAsync(stores, queue).ConfigureAwait(false);
        return
        [
            .. keys.Select(range => $"the keys {KeyBounds.Of(range)}"),
            .. partitions.Select(names => $"the partitions {names}"),
        ];
    }

    // Members that were added after the recovery have no regions yet.
    private ReplicaId? FindRecovered(List<RangeClaim> claims) =>
        claims.Count == 0 || claims.Exists(claim => claim.Store == Self) ? null
        : _cluster.Members.ToArray().Where(one => one.Store == claims[0].Store && _cluster.IsVoter(one.Replica))
            .Select(one => (ReplicaId?)one.Replica).FirstOrDefault();

    // Records the point from which the keys continue, or that there is none. Returns false if all writes are whole
    // anyway. An earlier attempt may have changed the regions, so its decision counts.
    private async Task<bool> MaybeRecordPointAsync(List<RangeClaim> claims, RecoveryPoint? point)
    {
        var (text, reason) = point is null
            ? ("keep the newest copy of each key", DataLoss.Totals.ToReason())
            : ($"return all keys to the recovery point of {point.Time.UtcDateTime:u}",
                "later writes across regions may have arrived only in part");
        if (_state.Decisions.Exists(
            one => one.Number > _state.Rescue && string.Equals(one.Text, text, StringComparison.Ordinal)))
        {
            return true;
        }

        if (!MayHavePartialWrites(claims))
        {
            return false;
        }

        host.Events.OnRemark($"the rescue must {text}, because {reason}");
        await ProposeAsync(new RecordRescue(RegionNumber.First, Creator: 0, text, reason)).ConfigureAwait(false);
        return true;
    }

    private bool MayHavePartialWrites(List<RangeClaim> claims)
    {
        var mayHaveSteps = Store?.Points?.HasSteps != false
            || claims.Exists(claim => Store.Machines.Find(claim.Region) is null);

        // After a merge, the emptied region has the same version as the one that has its keys.
        var newest = claims.MaxBy(claim => (claim.Report.Version, claim.Report.Range is not null));
        return mayHaveSteps && newest is not (null or { Report.Range: { Start.IsEmpty: true, IsUnbounded: true } });
    }

    private async Task RewindAsync(List<RangeClaim> claims)
    {
        if (_point is null || Store?.Points is not { } points)
        {
            return;
        }

        // Each page blocks its thread, which must not be the one that has completed a request.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var owners = claims.Where(claim => claim is { IsLost: false, Report.Range: not null })
            .Select(claim => (claim.Region, claim.Report.Range ?? default));
        var bytes = Math.Min(host.CommandBytesMax / 2, RegionLimits.ValueBytesMax / 4);
        await new PointRewind(Store.Undo, _point, Open, host.Time) { CommandBytes = bytes }
            .RunAsync(owners, term.Ended).ConfigureAwait(false);

        // Until its deadline, a client of the lost site could still commit a write whose intents are gone.
        if (TimeSpan.FromTicks(RegionTransactions.LifeTicks) - points.Uptime is { Ticks: > 0 } rest)
        {
            await Task.Delay(rest, host.Time, term.Ended).ConfigureAwait(false);
        }
    }

    // Clients find the new owners by the reports.
    private bool AreReported(List<RangeClaim> claims) => claims.All(claim => claim.IsLost
        || _state.Regions.GetValueOrDefault(RegionNumber.Of(claim.Region))?.Report?.Version >= claim.Report.Version);

    // Other regions can move keys meanwhile, so a key could seem to have no owner. Each change of a range raises the
    // version. So if two readings have the same versions, all regions were in this state at one time.
    private async Task<List<RangeClaim>> ReadClaimsAsync(StoreId[] stores)
    {
        for (List<RangeClaim>? before = null; ;)
        {
            await placement.ReadAsync(_copier, ReadConsistency.Linearizable, term.Ended).ConfigureAwait(false);
            _state = await _copier.ReadAsync(placement, term.Ended).ConfigureAwait(false);
            await FindReplicasAsync(stores).ConfigureAwait(false);
            var claims = new List<RangeClaim>();
            foreach (var found in _found.Values.OfType<RangeClaim>())
            {
                var read = found.IsLost ? null : await Open(found.Region)
                    .ReadAsync(RegionFormat.Describe(), ReadConsistency.Linearizable, term.Ended).ConfigureAwait(false);
                claims.Add(found with { Report = read?.Region ?? found.Report });
                _version = Math.Max(_version, Math.Max(claims[^1].Report.Version, claims[^1].Report.Revision));
            }

            if (before?.Select(VersionOf).SequenceEqual(claims.Select(VersionOf)) == true)
            {
                return claims;
            }

            before = claims;
        }

        static (GroupId, ulong) VersionOf(RangeClaim claim) => (claim.Region, claim.Report.Version);
    }

    // After a recovery, the placement group may not know all regions of the survivors.
    private async Task FindReplicasAsync(StoreId[] stores)
    {
        var all = _state.Regions.Keys.Union(groups.List().Select(group => RegionNumber.Of(group.Id)))
            .Union(_elsewhere).Append(RegionNumber.First).Except([0UL, .. _state.LostRegions, .. _found.Keys])
            .Where(region => !RegionNumber.IsQueue(region)).ToArray();
        foreach (var region in all)
        {
            var known = _state.Regions.GetValueOrDefault(region);
            _version = Math.Max(_version, known?.Report?.Version ?? 0);
            var best = await FindClaimAsync(RegionNumber.ToGroup(region)).ConfigureAwait(false);
            var isAnew = IsRecovery && best is not null && IsAnew(best.Report, best.Store, known);
            if (best is not null || !stores.Contains(new StoreId(known?.Creator ?? 0)))
            {
                _found.Add(region, isAnew ? null : best);
            }
        }
    }

    private async Task<RangeClaim?> FindClaimAsync(GroupId region)
    {
        if (await new Survivors(host, groups, _cluster).FindAsync(region, term.Ended).ConfigureAwait(false)
            is not var (store, isLost))
        {
            return null;
        }

        var (_, read) = await groups.ReadReplicaAsync(store, region, RegionFormat.Describe(), term.Ended)
            .ConfigureAwait(false);
        var report = RegionResult.TryDecode(read.Answer)?.Region ?? throw Unreadable(store);
        return new RangeClaim(region, report, store, isLost);
    }

    private async Task<RegionResult> ReadAsync(RangeClaim claim, byte[] query)
    {
        if (!claim.IsLost)
        {
            return await Open(claim.Region).ReadAsync(query, ReadConsistency.Linearizable, term.Ended)
                .ConfigureAwait(false);
        }

        var (_, read) = await groups.ReadReplicaAsync(claim.Store, claim.Region, query, term.Ended)
            .ConfigureAwait(false);
        return RegionResult.TryDecode(read.Answer) ?? throw Unreadable(claim.Store);
    }

    private async Task RepairAsync(RescueStep.Repair step)
    {
        var (region, report, _, _) = step.Region;
        if (report.Range is { } range && step.Kept?.Includes(range) != true)
        {
            await ProposeAsync(new RecordRescue(
                RegionNumber.Of(region),
                Creator: 0,
                $"keep {KeyBounds.Of(step.Kept)?.ToString() ?? "none"} of {KeyBounds.Of(range)}",
                "other regions have newer values of the other keys")).ConfigureAwait(false);
        }

        await Open(region)
            .MoveAsync(RegionFormat.Repair(report.Version, step.Kept, step.IsOwner ? ++_version : 0), term.Ended)
            .ConfigureAwait(false);
    }

    private async Task CopyAsync(RescueStep.Copy step, RescuedWrites writes)
    {
        // A region that is being created, or that moves keys, cannot get any yet.
        if (step.Region is null ? _state.Regions.Values.Any(IsCreatedHere)
            : step.Region.Report.Move is not null)
        {
            await Task.Delay(_interval, host.Time, term.Ended).ConfigureAwait(false);
            return;
        }

        var reason = _point is not null ? "the recovery point has their values"
            : step.Source is not { } source ? DataLoss.Keys.ToReason()
            : $"{_state.NameOf(source.Store.Value)} has their newest copy, in region {RegionNumber.Of(source.Region)}; "
                + "the last writes may be missing";
        await ProposeAsync(step.Region is { } known
            ? new RecordRescue(RegionNumber.Of(known.Region), 0, $"add {KeyBounds.Of(step.Keys)}", reason)
            : new RecordRescue(0, Self.Value, "create it", "no region has a majority")).ConfigureAwait(false);
        var search = new ChunkSearch { IsAtEnd = step.IsBefore, BytesMax = host.CommandBytesMax / 3 * 2 };
        for (var rest = (KeyRange?)step.Keys; step.Region is { } target && rest is { } keys;)
        {
            var copy = new OpenMove(target.Region, _version += 2, keys);
            var entry = step.Source is not { } from
                ? IngestEntry.EncodeCopy(copy, new RegionKeys(target.Region), view: null)
                : (await groups.ReadReplicaAsync(
                    from.Store, from.Region, RegionFormat.CopyChunk(copy, search), term.Ended)
                    .ConfigureAwait(false)).Read.Answer;
            var chunk = IngestEntry.ChunkOf(entry) ?? throw Unreadable(step.Source?.Store ?? Self);
            await writes.ListOmittedAsync(entry).ConfigureAwait(false);
            var result = await Open(target.Region).MoveAsync(entry, term.Ended).ConfigureAwait(false);
            rest = result.Outcome is { IsMoved: true } end && end.Move == copy.Version ? keys.Without(chunk) : null;
        }
    }

    private bool IsCreatedHere(KnownRegion region) =>
        region.Creator == Self.Value && !RegionNumber.IsQueue(region.Region);

    private RaftException Unreadable(StoreId store) => new(
        RaftErrorCode.ReadFailed, RequestOutcome.NotApplied, $"{_state.NameOf(store.Value)} runs another release");

    private RegionClient Open(GroupId region) => new(new LocalChannel(region, host), _requestTimeout, host.Time);

    private ValueTask<TResult> ProposeAsync<TResult>(ICommand<PlacementState, TResult> command) =>
        client.ProposeAsync(command, term.Token, term.Ended);
}
