using System.Globalization;

namespace Sampan.Sharding.Administration;

/// <summary>Looks at the outbox of a tenant that is being removed. No instance reads that outbox afterward.</summary>
internal static class UnsentMessages
{
    /// <summary>Lets the instances send the rows. It throws if rows remain.</summary>
    public static async Task WaitAsync(ShardsRun run, DatabaseServer server, ShardDatabase database, string tenant)
    {
        var begin = run.Time.GetTimestamp();
        long rows;
        while ((rows = (await CountAsync(server, database).ConfigureAwait(false)).Rows) > 0
            && run.Time.GetElapsedTime(begin) < run.OutboxTimeout)
        {
            await run.PauseAsync(250).ConfigureAwait(false);
        }

        if (rows > 0)
        {
            throw new ShardsException(
                $"Tenant {tenant} is suspended but not removed, because {database} has unsent messages: {rows}. Retry "
                + "when an instance has sent them, or delete the rows of sampan_outbox.");
        }
    }

    /// <summary>Warns of the rows in a renamed database, including those that were committed after the wait.</summary>
    public static async Task ReportAsync(ShardsRun run, DatabaseServer server, ShardDatabase database)
    {
        var (rows, failure) = await CountAsync(server, database).ConfigureAwait(false);
        if (rows > 0 || failure is not null)
        {
            await run.WarnAsync(failure ?? $"The table sampan_outbox of {database} keeps unsent messages: {rows}.")
                .ConfigureAwait(false);
        }
    }

    private static async Task<(long Rows, string? Failure)> CountAsync(DatabaseServer server, ShardDatabase database)
    {
        try
        {
            var session = await server.OpenAsync(database.Name).ConfigureAwait(false);
            await using var closing = session.ConfigureAwait(false);
            var queries = await session.ListAsync(
                """
                SET lock_timeout = '5s';
                SELECT 'SELECT count(*)::text FROM ' || oid::regclass FROM pg_class
                WHERE relname = 'sampan_outbox' AND relkind IN ('r', 'p')
                """).ConfigureAwait(false);
            var counts = await session.ListAsync(string.Join(';', queries)).ConfigureAwait(false);
            return (counts.Sum(count => long.Parse(count, CultureInfo.InvariantCulture)), null);
        }
        catch (ShardsException exception)
        {
            // A damaged database must remain removable.
            return (0, $"{database} could not be checked for unsent messages. {exception.Message}");
        }
    }
}
