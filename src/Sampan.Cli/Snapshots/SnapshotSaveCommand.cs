using System.CommandLine;
using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Command = System.CommandLine.Command;

namespace Sampan.Cli.Snapshots;

/// <summary><c>sampan snapshot save</c>: saves the data of a running cluster.</summary>
internal static class SnapshotSaveCommand
{
    private const int ReceiveBytesMax = 4 << 20;

    private static readonly TimeSpan _loginTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeProvider _time = new BootTimeProvider();

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var file = SnapshotCommand.File();
        var connection = ConnectionOptions.ForMembers();
        var command = new ExplainedCommand(
            "save",
            "Saves a snapshot of a running cluster.",
            """
            Uses the first endpoint that responds. Clients can keep writing. An existing
            FILE is replaced only after the new snapshot is complete. Works with any etcd v3
            server. If the cluster requires a user, that user must have the role root.

            Example:
              sampan snapshot save backup.db --endpoints 10.0.0.1:2379,10.0.0.2:2379
            """)
        {
            file,
        };
        connection.AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            connection, parsed.GetValue(file) ?? string.Empty, parsed, cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        ConnectionOptions connection, string path, ParseResult parsed, CancellationToken cancellation)
    {
        var console = parsed.InvocationConfiguration;
        if (path is "-")
        {
            await console.Error.WriteLineAsync(
                "The snapshot goes to a file named -. To write to a pipe, use `sampan backup save -`.",
                CancellationToken.None);
        }

        var failures = new List<string>();
        foreach (var endpoint in connection.EndpointsOf(parsed))
        {
            using var channel = GrpcClient.Connect(endpoint, ReceiveBytesMax, connection.TlsOf(parsed));
            try
            {
                var limit = (_time.GetUtcNow() + _loginTimeout).UtcDateTime;
                var headers = await connection
                    .LogInAsync(channel, parsed, new CallOptions(null, limit, cancellation));
                var options = new CallOptions(headers, cancellationToken: cancellation);
                var revision = await SnapshotDownload.RunAsync(channel, options, new OsFileSystem(), path);
                await console.Output.WriteLineAsync(
                    revision > 0 ? $"Saved {path}, revision {revision}." : $"Saved {path}.",
                    CancellationToken.None);
                await connection.RunClientAsync(parsed, client => WarnAsync(client, console), only: endpoint);
                return 0;
            }
            catch (RpcException exception) when (exception.StatusCode
                is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                failures.Add($"{endpoint.Authority}: {GrpcClient.ReasonOf(exception)}");
            }
            catch (RpcException exception)
            {
                return await Running.FailAsync(console, Explain(exception));
            }
            catch (FileSystemException exception)
            {
                return await Running.FailAsync(console, $"{exception.Message.TrimEnd('.')}.");
            }
            catch (StorageDamagedException exception)
            {
                return await Running.FailAsync(console, $"{exception.Message}.");
            }
        }

        return await Running.FailAsync(console, $"No endpoint answers. {string.Join(' ', failures)}");
    }

    // Otherwise an administrator would learn this only when the backup is needed.
    private static async Task<int> WarnAsync(SampanClient client, InvocationConfiguration console)
    {
        // The message queue also uses the placement group.
        var warning = await ExistsAsync(client, CatalogAccess.Id.Value)
            ? "The snapshot does not contain the message queue. Back up the queue and the key-value store with "
                + "`sampan backup save`."
            : await ExistsAsync(client, RegionNumber.Placement.Value)
            ? "The snapshot does not contain the key-value store. Back it up with `sampan backup save`."
            : null;
        if (warning is not null)
        {
            await console.Error.WriteLineAsync(warning);
        }

        return 0;
    }

    private static async Task<bool> ExistsAsync(SampanClient client, ulong group)
    {
        try
        {
            await client.Group(group).ReadStatusAsync();
            return true;
        }
        catch (RaftException)
        {
            // The server is etcd, or the group was never used.
            return false;
        }
    }

    private static string Explain(RpcException exception) => GrpcClient.ReasonOf(exception) switch
    {
        "etcdserver: user name is empty" => $"The cluster needs a user: {UserArgument.HowToGive}.",
        "etcdserver: permission denied" => "Only a user with the role root may save a snapshot.",
        var reason => reason,
    };
}
