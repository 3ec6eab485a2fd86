using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Documents;
using Sampan.Io;
using Sampan.Npgsql.Moves;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Cli.Shards;

/// <summary><c>sampan shards</c>: PostgreSQL databases on several servers, and their moves.</summary>
internal sealed class ShardsCommand
{
    private const int SchemaBytesMax = 64 << 20;

    private readonly ConnectionOptions _cluster = ConnectionOptions.ForServices();
    private readonly Argument<string> _map = new("MAP") { Description = "The name of the shard map, such as shop." };
    private readonly Argument<string> _shard = new("SHARD")
    {
        Description = "The number of a shard, or the name of a tenant.",
    };

    private readonly Option<string?> _connection = new("--connection")
    {
        Description = "Npgsql settings for all servers, such as Username=admin. They are not stored.",
        HelpName = "settings",
    };

    private readonly Option<string[]> _servers = new("--server")
    {
        Description = "The name and Npgsql connection string of a server; can be repeated.",
        HelpName = "name=settings",
    };

    private readonly Option<string[]> _names = new("--names")
    {
        Description = "Tenants, each of which gets a database. TENANT=DATABASE uses an existing database with another "
            + "name.",
        HelpName = "tenant,...",
    };

    private readonly Option<string?> _schema = new("--schema")
    {
        Description = "A SQL script that psql runs in each new database.",
        HelpName = "file",
    };

    private readonly Option<string?> _on = new("--on")
    {
        Description = "The server for new databases. [default: the server with the fewest shards]",
        HelpName = "server",
    };

    private readonly Option<bool> _online = new("--online")
    {
        Description = "Copies with logical replication, so that the shard is closed for only about a second.",
    };

    private readonly Option<string?> _subscription = new("--subscription")
    {
        Description = "With --online: Npgsql settings that apply only to the connection from the target to the "
            + "source, such as Root Certificate=system.",
        HelpName = "settings",
    };

    private readonly Option<bool> _strict = new("--strict")
    {
        Description = "Refuses a move that can expose a password, or break the custom types of PgBouncer's clients. "
            + "With --strict=false, it only warns.",
        DefaultValueFactory = _ => true,
    };

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var shards = new ShardsCommand();
        var command = new ExplainedCommand(
            "shards",
            "Creates PostgreSQL shards, and moves them between servers.",
            """
            Each shard is a database, which .NET applications open with AddShardedNpgsql.
            The commands need psql, pg_dump and pg_restore. They read passwords from
            PGPASSWORD or ~/.pgpass.

            Examples:
              sampan shards create shop --count 16 --schema shop.sql \
                --server "a=Host=10.0.0.1" --server "b=Host=10.0.0.2"
              sampan shards list shop
              sampan shards move shop 3 --to a --online
            """)
        {
            shards.CreateMap(), shards.Add(), shards.List(), shards.Move(), shards.Abort(), shards.Check(),
            shards.Clean(), shards.Drain(), shards.Suspend(), shards.Resume(), shards.Remove(),
            shards.Retire(), shards.Reconcile(), FollowCommand.Create(shards._cluster),
        };
        shards._cluster.AddTo(command);
        return command;
    }

    private ExplainedCommand CreateMap()
    {
        var count = new Option<int?>("--count")
        {
            Description = $"The number of shards, 1 to {ShardMapReader.CountMax}. It cannot be changed later.",
            HelpName = "number",
            CustomParser = parsed => Numbers.Parse<int>(parsed, "--count", (1, ShardMapReader.CountMax)),
        };
        var command = new ExplainedCommand(
            "create",
            "Creates a shard map and its databases.",
            """
            With --count, a hash of the user's ID selects the shard. With --names, each
            tenant has its own shard. With neither option, the command creates an empty map
            for tenants. An existing database is used where it is, and keeps its data.

            Examples:
              sampan shards create shop --count 16 --schema shop.sql --server "a=Host=10.0.0.1"
              sampan shards create crm --names contoso,acme=AcmeDb --server "a=Host=10.0.0.1"
            """)
        {
            _map, count, _names, _servers, _schema, _on,
        };
        return With(command, (parsed, run) => parsed.GetValue(_servers) is not [_, ..]
            ? throw new ShardsException("--server is missing; write it as in --server \"a=Host=10.0.0.1\".")
            : parsed.GetValue(count) is null == (Tenants(parsed) is [])
                && (parsed.GetValue(count), parsed.GetValue(_schema), parsed.GetValue(_on)) is not (null, null, null)
                ? throw new ShardsException("Give either --count for numbered shards, or --names for tenants.")
                : CreationOf(parsed, run, parsed.GetValue(count)).RunAsync(isNew: true));
    }

    private ExplainedCommand Add()
    {
        var command = new ExplainedCommand(
            "add",
            "Adds servers or tenants to a map.",
            """
            A new server stays empty until you move shards to it. With --on, you can add
            tenants while another server is down.

            Examples:
              sampan shards add shop --server "c=Host=10.0.0.3"
              sampan shards add crm --names fabrikam --schema crm.sql
            """)
        {
            _map, _names, _servers, _schema, _on,
        };
        return With(command, (parsed, run) => Tenants(parsed) is [] && parsed.GetValue(_servers) is not [_, ..]
            ? throw new ShardsException("Nothing to add: give --server or --names.")
            : CreationOf(parsed, run, count: null).RunAsync(isNew: false));
    }

    private Command List()
    {
        var map = new Argument<string?>("MAP")
        {
            Description = "The name of the shard map. [default: all maps]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table or json.",
            HelpName = "format",
        };
        format.AcceptOnlyFromAmong("table", "json");
        var command = new Command("list", "Lists the server, size and state of each shard.")
        {
            map, format, _connection,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async cluster =>
        {
            var names = parsed.GetValue(map) is { } one
                ? [one]
                : await MapDocument.ListAsync(cluster.Connection, cancellation);
            var (rows, failures) = (new List<ShardRow>(), new List<string>());
            foreach (var run in names.Select(name => RunOf(parsed, cluster, name, cancellation)))
            {
                await ListAsync(run, rows, failures);
            }

            Action<TextWriter, List<ShardRow>> write =
                parsed.GetValue(format) is "json" ? ShardsTable.WriteJson : ShardsTable.Write;
            if (rows.Count > 0 || failures.Count == 0)
            {
                write(parsed.InvocationConfiguration.Output, rows);
            }

            if (failures.Count > 0)
            {
                throw new ShardsException(string.Join(' ', failures));
            }
        }, cancellation));
        return command;
    }

    private ExplainedCommand Move()
    {
        var to = new Option<string>("--to")
        {
            Description = "The target server.",
            HelpName = "server",
            Required = true,
        };
        var command = new ExplainedCommand(
            "move",
            "Moves a shard to another server, while applications keep writing.",
            """
            While the shard is closed, requests wait for at most 10 s. Without --online, the
            shard stays closed while pg_dump copies it. After an error or Ctrl-C, the
            command reopens the shard on its old server. If the command is killed, run it
            again.

            Example:
              sampan shards move shop 3 --to b --online
            """)
        {
            _map, _shard, to, _online, _subscription, _strict,
        };
        return With(command, async (parsed, run) =>
        {
            run = ForMoves(parsed, run);
            var map = await run.Document.ReadAsync(run.Cancellation);
            await new ShardMove(
                run,
                map,
                ShardsRun.ShardOf(map, parsed.GetRequiredValue(_shard)),
                ShardsRun.ServerOf(map, "--to", parsed.GetRequiredValue(to)),
                parsed.GetValue(_online)).RunAsync();
        });
    }

    private ExplainedCommand Drain()
    {
        var server = new Argument<string>("SERVER") { Description = "The name of the server to empty." };
        var to = new Option<string?>("--to")
        {
            Description = "The target server. [default: the server with the fewest shards]",
            HelpName = "server",
        };
        var undo = new Option<bool>("--undo") { Description = "Lets the server get new shards again." };
        var command = new ExplainedCommand(
            "drain",
            "Moves all shards off a server, which then gets no new shards.",
            """
            The command moves one shard at a time. If it is interrupted, run it again.

            Example:
              sampan shards drain crm a --online
            """)
        {
            _map, server, to, _online, _subscription, _strict, undo,
        };
        return With(command, async (parsed, run) =>
        {
            run = ForMoves(parsed, run);
            var map = await run.Document.ReadAsync(run.Cancellation);
            var drain = new ServerDrain(run, ShardsRun.ServerOf(map, "SERVER", parsed.GetRequiredValue(server)));
            var target = parsed.GetValue(to) is { } name ? ShardsRun.ServerOf(map, "--to", name) : null;
            var hasMoveOption = target is not null || parsed.GetValue(_online)
                || parsed.GetResult(_strict) is { Implicit: false };
            if (parsed.GetValue(undo) && hasMoveOption)
            {
                throw new ShardsException("--undo moves no shards; omit --to, --online and --strict.");
            }

            await (parsed.GetValue(undo) ? drain.UndoAsync() : drain.RunAsync(target, parsed.GetValue(_online)));
        });
    }

    private ExplainedCommand Retire()
    {
        var server = new Argument<string>("SERVER") { Description = "The name of the drained server." };
        var command = new ExplainedCommand(
            "retire", "Removes a drained server from a map.", "The command deletes no database.")
        {
            _map, server,
        };
        return With(command, async (parsed, run) =>
        {
            var map = await run.Document.ReadAsync(run.Cancellation);
            await new ServerDrain(run, ShardsRun.ServerOf(map, "SERVER", parsed.GetRequiredValue(server)))
                .RetireAsync(map);
        });
    }

    private ExplainedCommand Reconcile()
    {
        var isDryRun = new Option<bool>("--dry-run") { Description = "Prints the changes without making them." };
        var command = new ExplainedCommand(
            "reconcile",
            "Updates a map from its databases, after a restore of the cluster.",
            """
            The map gets the tenants, removals, moves, suspensions and drains that came
            after the backup. The command changes no database. You can run it again, and
            while applications are running. The exit code is 1 if a problem remains.
            """)
        {
            _map, isDryRun,
        };
        return With(command, (parsed, run) => new MapReconciliation(run).RunAsync(parsed.GetValue(isDryRun)));
    }

    private ExplainedCommand Suspend() => ForTenant(
        new("suspend", "Makes applications refuse the requests of a tenant.", "The tenant keeps its data."),
        "is suspended",
        (run, tenant) => TenantChanges.SetSuspendedAsync(run, tenant, isSuspended: true));

    private ExplainedCommand Resume() => ForTenant(
        new("resume", "Ends the suspension of a tenant.", "Applications accept the tenant's requests again."),
        "is active",
        (run, tenant) => TenantChanges.SetSuspendedAsync(run, tenant, isSuspended: false));

    private ExplainedCommand Remove() => ForTenant(
        new("remove", "Removes a tenant, and renames its database.", "`sampan shards clean` deletes the data later."),
        "is removed",
        TenantChanges.RemoveAsync);

    private ExplainedCommand ForTenant(
        ExplainedCommand command, string outcome, Func<ShardsRun, string, Task<int>> change)
    {
        var name = new Argument<string>("TENANT") { Description = "The name of the tenant." };
        command.Add(_map);
        command.Add(name);
        return With(command, async (parsed, run) =>
        {
            var map = await run.Document.ReadAsync(run.Cancellation);
            var tenant = ShardsRun.ShardOf(map, parsed.GetRequiredValue(name));
            var release = await change(run, tenant);
            var warning = await TenantChanges.ConfirmAsync(run, release);
            await run.SayAsync($"Tenant {tenant} of {map.Name} {outcome}. {warning}".TrimEnd());
        });
    }

    private ExplainedCommand Abort() => With(
        new ExplainedCommand(
            "abort",
            "Aborts an interrupted move, and reopens the shard on its old server.",
            "If the shard is closed, both servers must respond. A shard that is already open on the target stays "
            + "there.")
        {
            _map, _shard,
        },
        async (parsed, run) =>
        {
            var map = await run.Document.ReadAsync(run.Cancellation);
            await run.SayAsync(
                await MoveAbort.RunAsync(run, map, ShardsRun.ShardOf(map, parsed.GetRequiredValue(_shard))));
        });

    private ExplainedCommand Check()
    {
        var fix = new Option<bool>("--fix")
        {
            Description = "Closes duplicate databases of a shard. Nothing is deleted.",
        };
        var command = new ExplainedCommand(
            "check",
            "Compares the map with the servers.",
            """
            The exit code is 1 if there is a problem. A server that was restored from a
            backup can contain shards that have moved since. Run the command with --fix
            before applications can reach that server.
            """)
        {
            _map, fix,
        };
        return With(command, (parsed, run) => InspectAsync(run, async (inspection, _) =>
        {
            if (!await inspection.CheckAsync(parsed.GetValue(fix)))
            {
                throw new ShardsException($"{run.Document.Name} has problems.");
            }
        }));
    }

    private ExplainedCommand Clean()
    {
        var age = new Option<string>("--older-than")
        {
            Description = "Deletes only databases that were moved or removed longer ago than this, such as 12h or 7d.",
            HelpName = "time",
            DefaultValueFactory = _ => "7d",
        };
        var command = new ExplainedCommand(
            "clean",
            "Deletes the closed databases that moves and removed tenants left behind.",
            "If a shard is not open on the server that the map names, its closed databases are kept.")
        {
            _map, age,
        };
        return With(command, (parsed, run) => Durations.TryParse(parsed.GetRequiredValue(age)) is { } time
            ? InspectAsync(run, async (inspection, servers) =>
            {
                await inspection.CleanAsync(time);
                if (servers.Failures.Count > 0)
                {
                    throw new ShardsException(string.Join(' ', servers.Failures.Values));
                }
            })
            : throw new ShardsException(
                $"--older-than is '{parsed.GetValue(age)}'; it must be a time like 0s, 12h or 7d."));
    }

    // A map that cannot be read does not hide the others.
    private static async Task ListAsync(ShardsRun run, List<ShardRow> rows, List<string> failures)
    {
        try
        {
            await InspectAsync(run, async (inspection, servers) =>
            {
                rows.AddRange(await inspection.ListAsync());
                failures.AddRange(servers.Failures.Values);
            });
        }
        catch (ShardsException exception)
        {
            failures.Add(exception.Message);
        }
        catch (PublishException exception)
        {
            failures.Add(exception.Message);
        }
        catch (EtcdException exception) when (exception.Code == global::Grpc.Core.StatusCode.Unknown)
        {
            // The cluster has answered, and a record is wrong.
            failures.Add(exception.Message);
        }
    }

    private static async Task InspectAsync(ShardsRun run, Func<MapInspection, MapServers, Task> inspect)
    {
        var map = await run.Document.ReadAsync(run.Cancellation);
        await using var servers = await MapServers.ConnectAsync(run, map);
        await inspect(new MapInspection(run, servers), servers);
    }

    private static string ReadSchema(string path)
    {
        try
        {
            return TextFile.Read(path, SchemaBytesMax);
        }
        catch (InvalidDataException exception)
        {
            throw new ShardsException(exception.Message);
        }
        catch (IOException exception)
        {
            throw new ShardsException($"--schema {path} cannot be read: {exception.Message}");
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new ShardsException($"--schema {path} cannot be read: {exception.Message}");
        }
    }

    private string[] Tenants(ParseResult parsed) =>
    [
        .. (parsed.GetValue(_names) ?? []).SelectMany(
            names => names.Split([',', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)),
    ];

    private MapCreation CreationOf(ParseResult parsed, ShardsRun run, int? count) => new(run)
    {
        Servers = parsed.GetValue(_servers) ?? [],
        Count = count,
        Tenants = Tenants(parsed),
        Schema = parsed.GetValue(_schema) is { } path ? ReadSchema(path) : null,
        On = parsed.GetValue(_on),
    };

    private ShardsRun ForMoves(ParseResult parsed, ShardsRun run)
    {
        ServerAddress.CheckSubscription(parsed.GetValue(_subscription));
        if (parsed.GetValue(_subscription) is not null && !parsed.GetValue(_online))
        {
            throw new ShardsException("--subscription needs --online; other moves have no subscription.");
        }

        return run with { Subscription = parsed.GetValue(_subscription), AllowsRiskyMove = !parsed.GetValue(_strict) };
    }

    private ShardsRun RunOf(ParseResult parsed, ClusterAccess cluster, string name, CancellationToken cancellation)
    {
        ShardMapReader.CheckName(name);
        ShardMapReader.ParseShared("--connection", parsed.GetValue(_connection));
        return new ShardsRun(
            new MapDocument(cluster, name), cluster.Time, parsed.InvocationConfiguration.Output, cancellation)
        {
            Connection = parsed.GetValue(_connection),
        };
    }

    private ExplainedCommand With(ExplainedCommand command, Func<ParseResult, ShardsRun, Task> run)
    {
        command.Add(_connection);
        command.SetAction((parsed, cancellation) => RunAsync(
            parsed,
            cluster => run(parsed, RunOf(parsed, cluster, parsed.GetRequiredValue(_map), cancellation)),
            cancellation));
        return command;
    }

    private Task<int> RunAsync(ParseResult parsed, Func<ClusterAccess, Task> run, CancellationToken cancellation) =>
        _cluster.RunAsync(parsed, async cluster =>
        {
            var console = parsed.InvocationConfiguration;
            try
            {
                await run(cluster);
                return 0;
            }
            catch (ShardsException exception)
            {
                return await Running.FailAsync(console, exception.Message);
            }
            catch (ShardNotFoundException exception)
            {
                return await Running.FailAsync(console, exception.Message);
            }
            catch (FormatException exception)
            {
                return await Running.FailAsync(console, exception.Message);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return await Running.FailAsync(console, "The command was stopped; it can be run again.");
            }
        });
}
