using System.Diagnostics;
using System.Globalization;
using Sampan.Load.Kit;
using Sampan.TestSupport;

namespace Sampan.Load.Shards;

/// <summary>Moves a shard, with and without <c>--online</c>, while <c>pgbench</c> writes through PgBouncer.</summary>
internal static class ProxiedMoves
{
    private const string Transaction =
        """
        \set id random(1, 10000)
        BEGIN;
        UPDATE account SET balance = balance + 1 WHERE id = :id;
        SELECT balance FROM account WHERE id = :id;
        COMMIT;
        """;

    /// <summary>Counts the transactions that fail. Each of them ends its client.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(ShardSystem system, int moves)
    {
        var address = await StartProxyAsync(system);
        var script = Path.Combine(system.Folder, "transaction.sql");
        await File.WriteAllTextAsync(script, Transaction, system.Cancellation);
        var pgbench = system.Start(new ProcessStartInfo(
            "pgbench",
            ["--no-vacuum", "--client=8", "--rate=100", "--time=3600", "-f", script, $"{address} dbname=shop_000"]));
        var reading = system.ReadAsync(pgbench);
        for (var move = 0; move < moves; move++)
        {
            await system.MoveAsync(move, isOnline: move % 4 < 2);
        }

        // This signal tells pgbench that its time is over.
        system.Start(new ProcessStartInfo("kill", ["-ALRM", pgbench.Id.ToString(CultureInfo.InvariantCulture)]));
        var output = await reading;
        var done = long.Parse(output.Split("actually processed: ")[1].Split('\n')[0], CultureInfo.InvariantCulture);
        var failed = output.Split('\n').Count(line => line.Contains("error: client", StringComparison.Ordinal));
        var sum = await system.QueryAsync("SELECT sum(balance) FROM account");
        if (sum < done || sum > done + failed || (failed == 0 && pgbench.ExitCode != 0))
        {
            throw new InvalidOperationException($"the accounts have {sum} updates after {output}");
        }

        await ShardSystem.SayAsync($"pgbench: {done} transactions during {moves} moves");
        return [new Figure("failed transactions through PgBouncer", failed, 0, "")];
    }

    // Returns the settings of libpq for it.
    private static async Task<string> StartProxyAsync(ShardSystem system)
    {
        var (folder, port) = (system.Folder, Ports.Take(1)[0].ToString(CultureInfo.InvariantCulture));
        await File.WriteAllTextAsync($"{folder}/users.txt", "\"postgres\" \"\"\n", system.Cancellation);
        await File.WriteAllTextAsync($"{folder}/shards.ini", "", system.Cancellation);
        await File.WriteAllLinesAsync(
            $"{folder}/pgbouncer.ini",
            [
                "[pgbouncer]", "listen_addr = 127.0.0.1", $"listen_port = {port}", "unix_socket_dir =",
                "auth_type = trust", $"auth_file = {folder}/users.txt", "admin_users = postgres",
                "pool_mode = transaction", "server_login_retry = 1", $"%include {folder}/shards.ini",
            ],
            system.Cancellation);
        await system.ReadAsync(system.Start(new ProcessStartInfo("chmod", ["a+rx", folder])));

        // It refuses to run as root.
        string[] user = Environment.UserName is "root" ? ["-u", "postgres"] : [];
        await StartAsync(system, new("/usr/sbin/pgbouncer", [.. user, $"{folder}/pgbouncer.ini"]), "process up");
        var address = $"host=127.0.0.1 port={port} user=postgres";
        var follow = new ProcessStartInfo(
            Programs.Sampan,
            [
                "shards", "follow", ShardSystem.Map, "--endpoints", system.Endpoint, "--format=pgbouncer",
                $"--write={folder}/shards.ini", $"--run={AppContext.BaseDirectory}pgbouncer-shards.sh",
            ]);
        follow.Environment["PGBOUNCER"] = $"{address} dbname=pgbouncer";
        await StartAsync(system, follow, "uses release");
        return address;
    }

    // Returns when the program has logged this text.
    private static async Task StartAsync(ShardSystem system, ProcessStartInfo start, string text)
    {
        var (process, lines) = (system.Start(start), new List<string>());
        while (await process.StandardError.ReadLineAsync(system.Cancellation) is { } line)
        {
            lines.Add(line);
            if (line.Contains(text, StringComparison.Ordinal))
            {
                _ = system.ReadAsync(process);
                return;
            }
        }

        throw new InvalidOperationException($"{start.FileName} has ended: {string.Join('\n', lines)}");
    }
}
