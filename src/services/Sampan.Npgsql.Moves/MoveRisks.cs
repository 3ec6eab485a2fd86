using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>Reports what a move can do to passwords and to the clients of PgBouncer.</summary>
internal sealed class MoveRisks(ShardsRun run)
{
    private string[] _bouncers = [];

    /// <summary>Runs before the move changes anything.</summary>
    public async Task CheckAsync(DatabaseServer from, DatabaseServer to, ShardDatabase source, bool isOnline)
    {
        if (isOnline && from.Password is not null
            && await to.Session.HoldsAsync("current_setting('is_superuser') <> 'on'").ConfigureAwait(false))
        {
            await ReportAsync(
                $"The role is no superuser on {to.Name}, so the log, pgaudit or pg_stat_statements of {to.Name} can "
                + $"record the password for {from.Name}. Use a superuser or a client certificate, omit --online, or "
                + "change the password afterward.").ConfigureAwait(false);
        }

        _bouncers = await ReadBouncersAsync(releaseMin: 0, run.Cancellation).ConfigureAwait(false);
        if (_bouncers is not [])
        {
            var session = await from.OpenAsync(source.Name).ConfigureAwait(false);
            await using var closing = session.ConfigureAwait(false);
            var types = await session.ListAsync($"SELECT typname::text {DatabaseFacts.CustomTypes} ORDER BY 1 LIMIT 3")
                .ConfigureAwait(false);
            await (types is [] ? Task.CompletedTask : ReportAsync(
                $"{source.OpenName} has custom types, such as {string.Join(", ", types)}, which get new OIDs. Clients "
                + "of PgBouncer must reload their types or restart after the move.")).ConfigureAwait(false);
        }
    }

    /// <summary>Runs after the move or its abort. Warns of each PgBouncer that does not use the final map.</summary>
    public async Task ConfirmResumedAsync(string database)
    {
        if (_bouncers is [])
        {
            return;
        }

        var confirming = ReadResumedAsync();
        await ((Task)confirming).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var resumed = confirming.IsCompletedSuccessfully ? await confirming.ConfigureAwait(false) : [];
        foreach (var bouncer in _bouncers.Except(resumed, StringComparer.Ordinal))
        {
            await run.WarnAsync(
                $"The PgBouncer of {PlainText.Name(bouncer)} has not confirmed the end of the move, so {database} can "
                + "still be paused there. Check that its `sampan shards follow` is running.").ConfigureAwait(false);
        }
    }

    private Task ReportAsync(string risk) => run.AllowsRiskyMove
        ? run.WarnAsync(risk)
        : throw new ShardsException($"{risk} To move anyway, use --strict=false.");

    private async Task<string[]> ReadResumedAsync()
    {
        // The abort after Ctrl+C needs the confirmation too.
        var ending = run with { Cancellation = CancellationToken.None };
        var (state, _) = await run.Document.Reader.ReadStateAsync(ending.Cancellation).ConfigureAwait(false);
        await TenantChanges.ConfirmAsync(ending, state.Release).ConfigureAwait(false);
        return await ReadBouncersAsync(state.Release, ending.Cancellation).ConfigureAwait(false);
    }

    private async Task<string[]> ReadBouncersAsync(int releaseMin, CancellationToken cancellation)
    {
        try
        {
            return
            [
                .. from one in await run.Document.Reader.ReadInstancesAsync(cancellation).ConfigureAwait(false)
                   where one.Service is FollowOptions.PgBouncer
                       && one.Record.Releases[ShardMap.DocumentOf(run.Document.Name)] >= releaseMin
                   select one.Instance,
            ];
        }
        catch (EtcdException exception) when (exception.IsAccessDenied)
        {
            await ReportAsync("This user may not read which instances use the map.").ConfigureAwait(false);
            return [];
        }
    }
}
