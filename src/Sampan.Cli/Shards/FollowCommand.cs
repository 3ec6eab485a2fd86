using System.CommandLine;
using System.CommandLine.Parsing;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Npgsql.Moves;
using Sampan.Sharding;

namespace Sampan.Cli.Shards;

/// <summary><c>sampan shards follow</c>: lets PgBouncer or HAProxy follow a shard map.</summary>
internal sealed class FollowCommand
{
    private const string Text = """
        After each change of the map, the command replaces the file and runs the
        executable that --run names. The executable gets the variables SAMPAN_MAP,
        SAMPAN_FILE and SAMPAN_PAUSED. SAMPAN_PAUSED lists the moving databases, which
        PgBouncer must pause. A move waits until the executable has succeeded. The
        command runs until Ctrl-C or SIGTERM. See docs/develop/cells.md.

        Examples:
          sampan shards follow shop --format haproxy --write shop.map
          sampan shards follow shop --format pgbouncer --write shards.ini \
            --run deploy/pgbouncer-shards.sh
        """;

    private static readonly TimeSpan _pauseTimeout = TimeSpan.FromSeconds(30);

    private readonly Argument<string> _map = new("MAP") { Description = "The name of the map, such as shop." };

    private readonly Option<string> _format = new Option<string>("--format")
    {
        Description = "The proxy that reads the file.",
        Required = true,
    }.AcceptOnlyFromAmong(FollowOptions.PgBouncer, FollowOptions.Haproxy);

    private readonly Option<string> _file = new("--write")
    {
        Description = "The file to write. Its folder must be writable.",
        HelpName = "file",
        Required = true,
    };

    private readonly Option<string?> _program = new("--run")
    {
        Description = "The executable to run after each change, without arguments. Required for PgBouncer.",
        HelpName = "path",
    };

    private readonly Option<string[]> _addresses = new("--address")
    {
        Description = "The address of the primary, for a server that has several hosts.",
        HelpName = "server=host:port",
        CustomParser = ParseAddresses,
    };

    private readonly Option<TimeSpan?> _timeout = new("--pause-timeout")
    {
        Description = "The longest pause of a shard, at most 1h; 30s by default.",
        HelpName = "time",
        CustomParser = ParseTimeout,
    };

    private FollowCommand()
    {
    }

    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var follow = new FollowCommand();
        var command = new ExplainedCommand(
            "follow", "Keeps a file for PgBouncer or HAProxy up to date with the map.", Text)
        {
            follow._map, follow._format, follow._file, follow._program, follow._addresses, follow._timeout,
        };
        command.SetAction((parsed, stop) => follow.RunAsync(connection, parsed, stop));
        return command;
    }

    private static string[] ParseAddresses(ArgumentResult parsed)
    {
        foreach (var token in parsed.Tokens)
        {
            if (token.Value.Split('=') is not [[_, ..], var address] || ProxyFile.SettingsOf(address, 1) is null)
            {
                // The value could be a connection string with a password.
                parsed.AddError("--address needs a server and one host, as in a=10.0.0.1:5432.");
            }
        }

        return [.. parsed.Tokens.Select(token => token.Value)];
    }

    private static TimeSpan? ParseTimeout(ArgumentResult parsed)
    {
        var time = Durations.TryParse(parsed.Tokens[^1].Value);
        if (!(time >= TimeSpan.FromSeconds(1) && time <= TimeSpan.FromHours(1)))
        {
            parsed.AddError($"--pause-timeout is '{parsed.Tokens[^1].Value}'; it must be a time from 1s to 1h.");
        }

        return time;
    }

    private async Task<int> RunAsync(ConnectionOptions connection, ParseResult parsed, CancellationToken stop)
    {
        FollowOptions options;
        try
        {
            options = OptionsOf(parsed);
        }
        catch (FormatException exception)
        {
            return await Running.FailAsync(parsed.InvocationConfiguration, exception.Message);
        }

        using var logs = Running.Logs(LogLevel.Information);
        var logger = logs.CreateLogger("sampan");
        return await connection.RunAsync(
            parsed,
            async cluster =>
            {
                using var follower = new MapFollower(options, cluster, logger);
                await follower.RunAsync(stop);
                return 0;
            },
            logger);
    }

    private FollowOptions OptionsOf(ParseResult parsed)
    {
        var (map, format) = (parsed.GetRequiredValue(_map), parsed.GetRequiredValue(_format));
        ShardMapReader.CheckName(map);
        var file = parsed.GetRequiredValue(_file);
        if (file.Length == 0 || Directory.Exists(file)
            || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(file))))
        {
            throw new FormatException($"--write is '{file}'; it must be a file in a folder that exists.");
        }

        var program = parsed.GetValue(_program) is [_, ..] given ? given : null;
        if (format is FollowOptions.PgBouncer && program is null)
        {
            throw new FormatException(
                "PgBouncer must be paused during a move: add --run with a script such as deploy/pgbouncer-shards.sh.");
        }

        var addresses = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var address in (parsed.GetValue(_addresses) ?? []).Select(pair => pair.Split('=')))
        {
            addresses[address[0]] = address[1];
        }

        return new FollowOptions
        {
            Map = map,
            Format = format,
            File = Path.GetFullPath(file),
            Program = program,
            PauseTimeout = parsed.GetValue(_timeout) ?? _pauseTimeout,
            Addresses = addresses,
        };
    }
}
