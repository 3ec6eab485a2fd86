using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.Model;
using Sampan.Server;
using Sampan.Server.Options;

namespace Sampan.Cli.Dev;

/// <summary>
/// One store of <c>sampan dev</c>. Only that command starts this one. A byte on standard input allows the store to open
/// its data. When standard input ends, the parent process has ended, and the store stops. The store reports its state
/// on standard output as <see cref="StatusUpdate"/>.
/// </summary>
internal static class DevStoreCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "dev-store";

    // The status has no change notifications, so this command polls it. Each look wakes threads of the pool, which is
    // most of what an idle store costs, so it looks less often while the store has a leader.
    private static readonly TimeSpan _lookInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _lookIntervalWithoutLeader = TimeSpan.FromMilliseconds(50);

    /// <summary>Creates the command. The help does not show it.</summary>
    public static Command Create()
    {
        var store = new Argument<int>("STORE");
        var port = new Argument<int>("PORT");
        var data = new Argument<string>("DIR");
        var level = new Argument<LogLevel>("LEVEL");
        var nodes = new Argument<int>("NODES");
        var kafka = new Argument<int>("KAFKA");
        var alarms = new Argument<string>("ALARMS") { DefaultValueFactory = _ => string.Empty };
        var command = new Command(Name) { store, port, data, level, nodes, kafka, alarms };
        command.Hidden = true;
        command.SetAction((parsed, stop) => RunAsync(
            DevCommand.OptionsOf(
                parsed.GetValue(store),
                parsed.GetValue(port),
                parsed.GetValue(data) ?? string.Empty,
                parsed.GetValue(nodes),
                parsed.GetValue(kafka)) with
            { AlarmFilePath = parsed.GetValue(alarms) ?? string.Empty },
            parsed.GetValue(level),
            parsed.InvocationConfiguration,
            stop));
        return command;
    }

    /// <summary>Returns the arguments that run a store.</summary>
    public static IReadOnlyList<string> ArgumentsOf(
        int store, (int Port, int Nodes) cluster, int kafkaPort, string dataPath, LogLevel level, string alarmFile) =>
    [
        Name, "--", store.ToString(CultureInfo.InvariantCulture), cluster.Port.ToString(CultureInfo.InvariantCulture),
        dataPath, $"{level}", cluster.Nodes.ToString(CultureInfo.InvariantCulture),
        kafkaPort.ToString(CultureInfo.InvariantCulture),
        .. alarmFile.Length > 0 ? [alarmFile] : Array.Empty<string>(),
    ];

    private static async Task<int> RunAsync(
        ServerOptions options, LogLevel level, InvocationConfiguration console, CancellationToken stop)
    {
        using var logs = Running.Logs(level);
        using var input = StandardInput.Open();
        using var abandoned = new CancellationTokenSource();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, abandoned.Token);
        var time = new BootTimeProvider();
        var server = new StoreServer(options, time, logs) { OwnsProcess = true, Views = Serving.ProgramViews.All };
        try
        {
            await using (server)
            {
                server.Listen();
                var listens = new StatusUpdate(StoreState.Listens);
                await console.Output.WriteLineAsync(listens.ToLine(), CancellationToken.None);
                if (await input.ReadAsync(new byte[1], stop) == 0)
                {
                    return 0;
                }

                var watching = WatchAsync(input, abandoned, ended.Token);
                await server.StartAsync(ended.Token);
                var telling = ReportAsync(server, console.Output, time, ended.Token);
                var code = await Running.UntilEndAsync(server, console, stop, abandoned.Token);
                await ended.CancelAsync();
                await Task.WhenAll(watching, telling);
                return code;
            }
        }
        catch (ServerFailedException exception)
        {
            var code = await Running.FailAsync(console, exception.Message);
            return exception is ServerFailedException { IsRemoved: true } ? Running.Removed : code;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            return 0;
        }
    }

    // The parent process writes nothing more, so a read returns only at the end of the input.
    private static async Task WatchAsync(Stream input, CancellationTokenSource abandoned, CancellationToken ended)
    {
        try
        {
            _ = await input.ReadAsync(new byte[1], ended);
            await abandoned.CancelAsync();
        }
        catch (OperationCanceledException)
        {
            // The store ended before the input did.
        }
    }

    private static async Task ReportAsync(
        StoreServer server, TextWriter output, TimeProvider time, CancellationToken ended)
    {
        var told = new StatusUpdate(StoreState.Listens);
        while (!ended.IsCancellationRequested)
        {
            var update = UpdateOf(server);
            if (update != told)
            {
                await output.WriteLineAsync(update.ToLine(), CancellationToken.None);
                told = update;
            }

            var interval = update.State == StoreState.Waits ? _lookIntervalWithoutLeader : _lookInterval;
            await Task.Delay(interval, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static StatusUpdate UpdateOf(StoreServer server) => server.Status switch
    {
        { IsLeader: true } status => new StatusUpdate(StoreState.Leads, status.Term),
        { } status when status.Leader != ReplicaId.None => new StatusUpdate(StoreState.Follows, status.Term),
        _ => new StatusUpdate(StoreState.Waits, Reason: server.Complaint ?? string.Empty),
    };
}
