using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// Waits for the standbys of a server. One that lacks a renaming would bring the old name back in a failover.
/// </summary>
internal static class Standbys
{
    // Standbys replay all that they have stored before they are promoted. Senders with a database are logical, and
    // those without a replay position archive the log. The positions are hidden from roles without pg_monitor.
    private const string Behind =
        """
        SELECT format('%s (%s)', r.application_name, CASE WHEN r.state IS NULL
            THEN 'its position is hidden: grant pg_monitor to ' || current_user ELSE 'it is behind' END)
        FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
        WHERE a.datid IS NULL AND (r.state IS NULL OR (r.replay_lsn IS NOT NULL AND r.flush_lsn < @position))
        UNION ALL
        SELECT format('%s (its replication slot is not in use)', slot_name) FROM pg_replication_slots
        WHERE slot_type = 'physical' AND NOT active AND restart_lsn IS NOT NULL
        """;

    /// <summary>
    /// Returns when all standbys have the log of the primary up to now: the connected ones, those with a slot, and the
    /// hosts of the connection string. On these hosts, it ends the sessions of a closed database.
    /// </summary>
    /// <exception cref="ShardsException">A standby is missing; the message names it.</exception>
    public static async Task WaitAsync(DatabaseServer server, ShardDatabase? closed, ShardsRun run)
    {
        var position = DbSession.Text(
            await server.Session.GetAsync("SELECT pg_current_wal_flush_lsn()::text").ConfigureAwait(false));
        var hosts = server.Address.Hosts is [_, _, ..] several ? several.ToList() : [];
        var begin = run.Time.GetTimestamp();
        while (true)
        {
            var missing = await server.Session.ListAsync(
                Behind.Replace("@position", position, StringComparison.Ordinal))
                .ConfigureAwait(false);
            foreach (var host in hosts.ToList())
            {
                if (await FindProblemAsync(server, host, position, closed, run).ConfigureAwait(false) is { } problem)
                {
                    missing.Add($"{host} ({problem})");
                }
                else
                {
                    hosts.Remove(host);
                }
            }

            if (missing.Count == 0)
            {
                return;
            }

            if (run.Time.GetElapsedTime(begin) >= run.StandbyTimeout)
            {
                throw new ShardsException(
                    $"Server {server.Name} lacks a standby: {string.Join(", ", missing)}. After a failover to it, two "
                    + "servers could have the shard. Repair the standby, or remove it with its slot and its host.");
            }

            await run.PauseAsync().ConfigureAwait(false);
        }
    }

    private static async Task<string?> FindProblemAsync(
        DatabaseServer server, string host, string position, ShardDatabase? closed, ShardsRun run)
    {
        var settings = server.Address.Settings();
        (settings.Host, settings.Password) = (host, server.Password);
        try
        {
            var session = await DbSession.OpenAsync(server.Name, settings, run.CreateSource, run.Cancellation)
                .ConfigureAwait(false);
            await using var closing = session.ConfigureAwait(false);
            if (!await session.HoldsAsync("pg_is_in_recovery()").ConfigureAwait(false))
            {
                return (session.Connection.Host, session.Connection.Port)
                    == (server.Session.Connection.Host, server.Session.Connection.Port) ? null : "it is a primary too";
            }

            if (!await session.HoldsAsync($"pg_last_wal_replay_lsn() >= {position}").ConfigureAwait(false))
            {
                return "it is behind";
            }

            await session.RunAsync(closed is null ? string.Empty : DatabaseServer.EndSessions(closed))
                .ConfigureAwait(false);
            return null;
        }
        catch (ShardsException)
        {
            return "it does not answer";
        }
    }
}
