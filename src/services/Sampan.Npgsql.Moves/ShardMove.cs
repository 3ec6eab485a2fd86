using System.Globalization;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>Moves a shard to another server, or continues an interrupted move.</summary>
/// <remarks>
/// No acknowledged write is lost, and never do two servers have the shard:
/// 1. PostgreSQL renames the source only without sessions and prepared transactions, so nothing changes it afterwards.
/// 2. All standbys of the source have the renaming before the copy is opened.
/// 3. A command opens only a copy that it has completed itself, after it has seen the source closed with the same ID.
/// 4. An abort renames the copy before it opens the source. Only one of the two renamings of the copy can succeed.
/// </remarks>
internal sealed class ShardMove(ShardsRun run, ShardMap map, string shard, string target, bool isOnline)
{
    // pg_dump and pg_restore can need the default timeout of requests for this size, on a busy server.
    private const long LargeBytes = 200_000_000;

    private readonly MoveRisks _risks = new(run);
    private bool _hasBegun;

    /// <summary>How long programs could not open the shard; null if this command has not closed it.</summary>
    public TimeSpan? ClosedTime { get; private set; }

    private string Subject => $"Shard {shard} of {map.Name}";

    /// <summary>Runs the move. After a failure or a cancellation, it aborts the move if the servers allow it.</summary>
    public async Task RunAsync()
    {
        var report = new MoveReport(run, shard);
        await using var reporting = report.ConfigureAwait(false);

        // Any exception needs the abort, because the shard can be closed.
        var moving = LockAndMoveAsync(report);
        await moving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!HasFailed(moving))
        {
            await moving.ConfigureAwait(false);
            await ConfirmResumedAsync().ConfigureAwait(false);
            return;
        }

        var outcome = _hasBegun ? await AbortAsync().ConfigureAwait(false) : "Nothing was changed.";
        await ConfirmResumedAsync().ConfigureAwait(false);
        throw new ShardsException(
            $"the move of shard {shard} of {map.Name} to {target} has failed.\n  {ReasonOf(moving)}\n  {outcome}");
    }

    private static string ReasonOf(Task failed) => failed.Exception?.InnerException switch
    {
        null => "The command was stopped.",
        (ShardsException or EtcdException) and var expected => expected.Message,
        var other => $"{other.GetType().Name}: {other.Message}",
    };

    private Task ConfirmResumedAsync() =>
        _hasBegun ? _risks.ConfirmResumedAsync(map.DatabaseOf(shard)) : Task.CompletedTask;

    private bool HasFailed(Task ended) =>
        ended.IsCanceled || (ended.Exception?.InnerException is { } exception && !run.IsKill(exception));

    private async Task LockAndMoveAsync(MoveReport report)
    {
        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        await servers.LockAsync(shard).ConfigureAwait(false);
        await MoveAsync(servers, report).ConfigureAwait(false);
        var (state, open) = await servers.ReadStateAsync(shard).ConfigureAwait(false);
        foreach (var left in state.Databases.Where(one => one.State == DatabaseState.Out && !one.IsOn(open.Server))
            .DistinctBy(one => one.Server, StringComparer.Ordinal))
        {
            await servers[left.Server].ReserveAsync(left.OpenName).ConfigureAwait(false);
            await SayAsync("reserve", $"{left.Opened()}").ConfigureAwait(false);
        }
    }

    private async Task<string> AbortAsync()
    {
        var aborting = MoveAbort.RunAsync(run with { Cancellation = CancellationToken.None }, map, shard);
        await ((Task)aborting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !HasFailed(aborting)
            ? await aborting.ConfigureAwait(false)
            : $"Its abort has failed too: {ReasonOf(aborting)}\n  `sampan shards list {map.Name}` shows whether "
                + $"the shard is open. Run the move again, or `sampan shards abort {map.Name} {shard}`.";
    }

    private async Task MoveAsync(MapServers servers, MoveReport report)
    {
        _ = servers[target];
        var (state, source) = await servers.ReadStateAsync(shard).ConfigureAwait(false);
        if (state.Copies.FirstOrDefault(copy => copy.State == DatabaseState.In && !copy.IsOn(target)) is { } other)
        {
            throw new ShardsException(
                $"Its move to {other.Server} is not finished. Run that move again, or `sampan shards abort {map.Name} "
                + $"{shard}`.");
        }

        if (await FindResumableAsync(servers, state, source).ConfigureAwait(false) is { } resumed)
        {
            await _risks.CheckAsync(servers[source.Server], servers[target], source, isOnline: true)
                .ConfigureAwait(false);
            _hasBegun = true;
            await report.BeginAsync(source.Server, target).ConfigureAwait(false);
            await SayAsync("continue", $"{resumed} has a subscription").ConfigureAwait(false);
            await CopyAsync(servers, source, resumed, isNew: false).ConfigureAwait(false);
            return;
        }

        // Any other copy can be incomplete. The shard then opens where it was, and a new move begins.
        if (state.Copies is not [] || source.IsOn(target))
        {
            _hasBegun = true;
            source = await MoveAbort.RunAsync(run, servers, shard).ConfigureAwait(false);
        }

        if (source.IsOn(target))
        {
            await run.SayAsync($"{Subject} is already on {target}.").ConfigureAwait(false);
            return;
        }

        ShardsRun.CheckNotDrained(await run.Document.ReadAsync(run.Cancellation).ConfigureAwait(false), target);
        await _risks.CheckAsync(servers[source.Server], servers[target], source, isOnline).ConfigureAwait(false);
        await new MoveChecks(servers[source.Server], servers[target], source, run).RunAsync(isOnline)
            .ConfigureAwait(false);
        var sizeBytes = (await servers[source.Server].ReadSizesAsync([source]).ConfigureAwait(false))[source.Name];
        var id = await ClaimIdAsync(servers[source.Server], servers[target]).ConfigureAwait(false);
        var copy = new ShardDatabase(target, source.OpenName, DatabaseState.In, id);
        await SayAsync("copy", $"{source} ({Amounts.Bytes(sizeBytes)}) to {copy}").ConfigureAwait(false);
        if (!isOnline && sizeBytes > LargeBytes)
        {
            await SayAsync("", "It is closed until all is copied. Ctrl+C opens it again; --online keeps it open.")
                .ConfigureAwait(false);
        }

        _hasBegun = true;
        await report.BeginAsync(source.Server, target).ConfigureAwait(false);
        await LogicalReplication.RemoveSourceAsync(servers[source.Server], source, run).ConfigureAwait(false);
        await DatabaseProperties.CreateAsync(servers, source, copy).ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.CopyCreated).ConfigureAwait(false);
        await CopyAsync(servers, source, copy, isNew: true).ConfigureAwait(false);
    }

    // The ID names a slot and a subscription. The move of another shard can draw the same ID in the same millisecond.
    private async Task<string> ClaimIdAsync(DatabaseServer from, DatabaseServer to)
    {
        while (true)
        {
            var id = MoveId.Create(run.Time.GetUtcNow());
            if (await from.TryLockAsync($"slot of move {id}", TimeSpan.Zero).ConfigureAwait(false)
                && await to.TryLockAsync($"subscription of move {id}", TimeSpan.Zero).ConfigureAwait(false))
            {
                return id;
            }
        }
    }

    private async Task<ShardDatabase?> FindResumableAsync(MapServers servers, ShardState state, ShardDatabase source)
    {
        if (state.Copies is not [{ State: DatabaseState.In } copy] || source.IsOn(target))
        {
            return null;
        }

        var replication = new LogicalReplication(servers, copy, run);
        await using var closing = replication.ConfigureAwait(false);
        return await replication.CanContinueAsync(source).ConfigureAwait(false) ? copy : null;
    }

    private async Task CopyAsync(MapServers servers, ShardDatabase source, ShardDatabase copy, bool isNew)
    {
        var replication = new LogicalReplication(servers, copy, run);
        await using var closing = replication.ConfigureAwait(false);
        var used = isOnline || !isNew ? replication : null;
        long? closedAt = null;
        if (source.State == DatabaseState.Open)
        {
            await PrepareAsync(source, used, isNew).ConfigureAwait(false);
            closedAt = run.Time.GetTimestamp();
            await SayAsync("close", $"{source}").ConfigureAwait(false);
            source = await servers[source.Server].RenameAsync(source, source.Closed(copy.Move), run.CloseDelay)
                .ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.Closed).ConfigureAwait(false);
        }

        await CompleteAsync(servers, source, copy, used).ConfigureAwait(false);
        var open = await servers[target].RenameAsync(copy, copy.Opened()).ConfigureAwait(false);
        ClosedTime = closedAt is { } begin ? run.Time.GetElapsedTime(begin) : null;
        await run.ReachedAsync(MoveStep.Opened).ConfigureAwait(false);
        await SayAsync("open", $"{open}").ConfigureAwait(false);
        await run.Document.PlaceAsync(shard, target, $"shard {shard} has moved to {target}", run.Cancellation)
            .ConfigureAwait(false);
        await MoveReport.EndAsync(run, shard).ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.Finished).ConfigureAwait(false);
        await LogicalReplication.RemoveSourceAsync(servers[source.Server], source, run).ConfigureAwait(false);
        if (used is null)
        {
            // A dump has no statistics for the planner.
            var session = await servers[target].OpenAsync(open.Name).ConfigureAwait(false);
            await using var ending = session.ConfigureAwait(false);
            await session.RunAsync("ANALYZE").ConfigureAwait(false);
        }

        var time = ClosedTime is { TotalSeconds: var seconds }
            ? string.Create(CultureInfo.InvariantCulture, $"; it was closed for {seconds:F1} s")
            : string.Empty;
        await run.SayAsync(
            $"{Subject} is on {target}{time}. `sampan shards clean {map.Name}` deletes {source} after 7 days.")
            .ConfigureAwait(false);
    }

    private async Task PrepareAsync(ShardDatabase source, LogicalReplication? replication, bool isNew)
    {
        if (replication is not null)
        {
            await (isNew ? replication.StartAsync(source) : replication.ResumeAsync(source)).ConfigureAwait(false);
            await replication.WaitForTablesAsync(source).ConfigureAwait(false);
            await replication.CatchUpAsync(source).ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.CaughtUp).ConfigureAwait(false);
        }

        // A killed command can have announced the move. PgBouncer pauses the shard only for a new announcement.
        await run.Document.PlaceAsync(shard, source.Server, $"shard {shard} is on {source.Server}", run.Cancellation)
            .ConfigureAwait(false);
        var release = await run.Document.PlaceAsync(
            shard,
            $"{source.Server},{target}",
            $"shard {shard} moves to {target}",
            run.Cancellation).ConfigureAwait(false);
        var late = await run.Document.WaitForAsync(release, run.AnnounceTimeout, run.Cancellation)
            .ConfigureAwait(false);
        await SayAsync("announce", $"release {release} of {ShardMap.DocumentOf(map.Name)}"
            + (late is [] ? string.Empty : $"; not confirmed by {string.Join(", ", late)}")).ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.Announced).ConfigureAwait(false);
        if (replication is not null)
        {
            // Its connection to the source would prevent the renaming.
            await replication.PauseAsync().ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.Paused).ConfigureAwait(false);
        }
    }

    private async Task CompleteAsync(
        MapServers servers, ShardDatabase source, ShardDatabase copy, LogicalReplication? replication)
    {
        await Standbys.WaitAsync(servers[source.Server], source, run).ConfigureAwait(false);
        await SayAsync("complete", $"{copy}").ConfigureAwait(false);
        if (replication is null)
        {
            await PostgresTools.CopyAsync(servers, source, copy, hasRows: true, run.Cancellation).ConfigureAwait(false);
        }
        else
        {
            await replication.ResumeAsync(source).ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.Resumed).ConfigureAwait(false);
            await replication.CompleteAsync(source).ConfigureAwait(false);
        }

        await run.ReachedAsync(MoveStep.Copied).ConfigureAwait(false);
        await (replication?.DropAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        await DatabaseProperties.CopyAsync(servers, source, copy).ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.Completed).ConfigureAwait(false);
    }

    private Task SayAsync(string step, string text) => run.SayAsync($"{step,-9} {text}");
}
