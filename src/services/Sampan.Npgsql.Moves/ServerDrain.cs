using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// <c>sampan shards drain</c>: marks a server, so that it gets no new shards, and then moves its shards away. The mark
/// is all that the command stores, so an interrupted command can be run again.
/// </summary>
internal sealed class ServerDrain(ShardsRun run, string server)
{
    /// <summary>Deletes a server without shards from the values of its map.</summary>
    public static void Forget(ShardsRun run, SortedDictionary<string, string?> values, string server)
    {
        values.Remove(run.Document.Setting($"Servers:{server}"));
        MapMarks.Set(values, run.Document.Name, nameof(MapMarks.Drained), server, value: null);
    }

    /// <summary>Removes the drained server from the map. The server need not answer.</summary>
    public async Task RetireAsync(ShardMap map)
    {
        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        var found = await ServerContents.ReadAsync(run, servers).ConfigureAwait(false);
        var left = map.Shards.Select(map.DatabaseOf)
            .Union(found.ByTenant.Where(one => one.Key is not null).SelectMany(one => one), StringComparer.Ordinal)
            .Select(found.StateOf).ToList();
        if (left.SelectMany(state => state.Open.Concat(state.Copies)).FirstOrDefault(IsHere) is { } used)
        {
            throw Refusal(
                $"still has the database {used.Name}",
                map.FindByDatabase(used.OpenName) is null ? $"reconcile {map.Name}" : $"drain {map.Name} {server}");
        }

        await ChangeAsync(Retire, $"retire {server}", NoteState.Retired).ConfigureAwait(false);
        var closed = left.Sum(state => state.Databases.Count(IsHere));
        await run.SayAsync($"Server {server} is no longer in {map.Name}."
            + (closed > 0 ? $" Closed databases that stay on it: {closed}." : null)).ConfigureAwait(false);

        bool IsHere(ShardDatabase database) => database.IsOn(server);

        ShardsException Refusal(string problem, string command) =>
            new($"Server {server} {problem}. Run `sampan shards {command}` first.");

        void Retire(SortedDictionary<string, string?> values)
        {
            if (run.Document.Parse(values) is var now && now.Servers.ContainsKey(server)
                && (!now.Marks.Drained.Contains(server) || now.Places.Values.Any(places => places.Contains(server))))
            {
                throw Refusal("is not drained", $"drain {map.Name} {server}");
            }

            Forget(run, values, server);
        }
    }

    /// <summary>Lets the server get new shards again.</summary>
    public async Task UndoAsync()
    {
        await ChangeAsync(
            values => MapMarks.Set(values, run.Document.Name, nameof(MapMarks.Drained), server, value: null),
            $"undo the drain of {server}",
            NoteState.Active).ConfigureAwait(false);
        await run.SayAsync($"Server {server} gets new shards again.").ConfigureAwait(false);
    }

    /// <summary>Moves one shard at a time. A shard that cannot be moved does not stop the others.</summary>
    public async Task RunAsync(string? to, bool isOnline)
    {
        await ChangeAsync(values => Mark(values, to), $"drain {server}", NoteState.Drained).ConfigureAwait(false);
        var tried = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var map = await run.Document.ReadAsync(run.Cancellation).ConfigureAwait(false);
            var left = await PlanAsync(map, to).ConfigureAwait(false);
            if (left is [])
            {
                break;
            }

            if (left.Find(move => tried.Add(move.Shard)) is not ({ } shard, var target))
            {
                throw new ShardsException(
                    $"Server {server} still has these shards: {string.Join(", ", left.Select(move => move.Shard))}. "
                    + "Fix the errors above, and run the command again.");
            }

            try
            {
                await new ShardMove(run, map, shard, target, isOnline).RunAsync().ConfigureAwait(false);
            }
            catch (ShardsException exception) when (!run.Cancellation.IsCancellationRequested)
            {
                await run.SayAsync($"Skipped: {exception.Message}").ConfigureAwait(false);
            }
        }

        await run.SayAsync($"Server {server} has no shards of {run.Document.Name}, and gets no new ones.")
            .ConfigureAwait(false);
    }

    private async Task ChangeAsync(Action<SortedDictionary<string, string?>> change, string reason, NoteState state)
    {
        var notes = new MapNotes(run);
        var (_, (map, note)) = await run.Document.ChangeAndGetAsync(
            values =>
            {
                change(values);
                return (run.Document.Parse(values), notes.StampServer(values, server, state));
            },
            reason,
            run.Cancellation).ConfigureAwait(false);
        await notes.WriteAsync(map, map.Servers.Keys, note).ConfigureAwait(false);
    }

    private void Mark(SortedDictionary<string, string?> values, string? to)
    {
        var map = run.Document.Parse(values);
        var targets = map.ServersByLoad().Except([server], StringComparer.Ordinal).ToList();
        if (targets is [] || (to is not null && !targets.Contains(to)))
        {
            throw new ShardsException(targets is []
                ? $"{map.Name} has no other server that is not drained. `sampan shards add {map.Name} --server` "
                    + "adds one."
                : $"--to is '{to}'; it must be another server that is not drained: {string.Join(", ", targets)}.");
        }

        MapMarks.Set(values, map.Name, nameof(MapMarks.Drained), server, "true");
    }

    // Asks the servers too, because the map does not show how far an interrupted move came.
    private async Task<List<(string Shard, string Target)>> PlanAsync(ShardMap map, string? to)
    {
        if (!map.Marks.Drained.Contains(server) || !map.Servers.ContainsKey(server))
        {
            throw new ShardsException($"Another command has undone the drain of {server}.");
        }

        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        _ = servers[server];
        var states = await servers.ReadStatesAsync().ConfigureAwait(false);
        var emptiest = to ?? map.ServersByLoad().FirstOrDefault(name => !servers.Failures.ContainsKey(name));

        // An interrupted move keeps its target.
        string TargetOf(ShardState state) =>
            state.Copies.Where(copy => copy.State == DatabaseState.In).Concat(state.Open)
                .FirstOrDefault(one => !one.IsOn(server))?.Server
            ?? emptiest ?? throw ShardsRun.NoServer(map, servers.Failures.Values);
        return
        [
            .. map.Shards.Where(shard => map.Places[shard].Contains(server)
                    || states[shard].Open.Concat(states[shard].Copies).Any(one => one.IsOn(server)))
                .Select(shard => (shard, TargetOf(states[shard]))),
        ];
    }
}
