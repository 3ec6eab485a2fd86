using Npgsql;
using Sampan.Base;
using Sampan.Load.Kit;

namespace Sampan.Load.Shards;

/// <summary>Moves a large shard back and forth while ten writers make 100 updates a second.</summary>
internal static class ClosedTimes
{
    private const int Writers = 10, AccountsPerMegabyte = 955;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Measures moves with <c>--online</c>, and then one without.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(ShardSystem system, int moves, int megabytes)
    {
        var accounts = Math.Max(megabytes * AccountsPerMegabyte, ShardSystem.Accounts);
        await system.QueryAsync(ShardSystem.Fill(ShardSystem.Accounts + 1, accounts));
        var bytes = await system.QueryAsync("SELECT pg_database_size(current_database())");
        await ShardSystem.SayAsync($"the shard has {bytes / 1e6:F0} MB");

        var all = new List<(double Closed, Writes Writes)>();
        for (var move = 0; move <= moves; move++)
        {
            var (isOnline, begin) = (move < moves, system.Time.GetTimestamp());
            var moving = system.MoveAsync(move, isOnline);
            var writes = (await Task.WhenAll(Enumerable.Range(0, Writers).Select(
                writer => WriteAsync(system, writer, new Prng((ulong)((move * Writers) + writer)), accounts, moving))))
                .Aggregate(Writes.Add);
            all.Add((await moving, writes));
            var (mode, seconds) = (isOnline ? "online" : "pg_dump", system.Time.GetElapsedTime(begin).TotalSeconds);
            await ShardSystem.SayAsync($"{mode}, {seconds:F0} s: closed for {all[^1].Closed:F1} s; {writes}");
            await system.RunAsync("clean", "--older-than=0s");
        }

        var sum = await system.QueryAsync("SELECT sum(balance) FROM account");
        var total = all.Select(move => move.Writes).Aggregate(Writes.Add);
        if (sum < total.Done || sum > total.Done + total.Ended)
        {
            throw new InvalidOperationException($"the accounts have {sum} updates after {total}");
        }

        var online = all[..moves];
        await ShardSystem.SayAsync($"all online moves: {online.Select(move => move.Writes).Aggregate(Writes.Add)}");
        return
        [
            new Figure("online move: closed, 95 % of the moves", P95(online.Select(move => move.Closed)), 2, "s"),
            new Figure("longest write, 95 % of the moves", P95(online.Select(move => move.Writes.Longest)), 2, "s"),
            new Figure("writes that got no connection", online.Sum(move => move.Writes.Refused), 0, ""),
        ];
    }

    private static double P95(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted[(((sorted.Length * 95) + 99) / 100) - 1];
    }

    // A writer that has waited makes up for its omitted writes.
    private static async Task<Writes> WriteAsync(ShardSystem system, int writer, Prng random, int accounts, Task moving)
    {
        var (time, shop, writes) = (system.Time, system.Shop, default(Writes));
        var start = time.GetTimestamp();
        for (var due = _interval * writer / Writers; !moving.IsCompleted; due += _interval)
        {
            if (due - time.GetElapsedTime(start) is { Ticks: > 0 } pause)
            {
                await Task.Delay(pause, time, system.Cancellation);
            }

            var (begin, one) = (time.GetTimestamp(), new Writes { Refused = 1 });
            try
            {
                var connection = await shop.OpenConnectionAsync(system.Users[0], system.Cancellation);
                one = new Writes { Ended = 1 };
                await system.ExecuteAsync(new(connection), ShardSystem.Write, random.NextBetween(1, accounts));
                one = new Writes { Done = 1 };
            }
            catch (Exception exception) when (exception is NpgsqlException or ShardNotFoundException)
            {
                // It is counted below.
            }

            writes = Writes.Add(writes, one with { Longest = time.GetElapsedTime(begin).TotalSeconds });
        }

        return writes;
    }

    /// <param name="Done">The acknowledged writes.</param>
    /// <param name="Ended">Those that failed after they had a connection.</param>
    /// <param name="Refused">Those that got no connection.</param>
    /// <param name="Longest">The seconds of the longest one, with the wait for its connection.</param>
    private readonly record struct Writes(int Done, int Ended, int Refused, double Longest)
    {
        public static Writes Add(Writes a, Writes b) =>
            new(a.Done + b.Done, a.Ended + b.Ended, a.Refused + b.Refused, Math.Max(a.Longest, b.Longest));

        public override string ToString() => FormattableString.Invariant(
            $"{Done} writes, {Ended} ended while running, {Refused} without a connection, the longest {Longest:F2} s");
    }
}
