using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Sampan.Cli.Output;
using Sampan.Cli.Serving;
using Sampan.Io;
using Sampan.Server;

namespace Sampan.Cli;

/// <summary>Shared code of the commands that run servers: logs, messages and shutdown.</summary>
internal static class Running
{
    /// <summary>The exit code of a failed command.</summary>
    public const int Failed = 1;

    /// <summary>
    /// The exit code of a member that the cluster has removed. A service manager must not restart it.
    /// </summary>
    public const int Removed = 3;

    /// <summary>The prefix of a line that says why a command failed.</summary>
    public const string Prefix = "sampan: ";

    // Enough for a failure that lists its causes or quotes the output of another tool.
    private const int FailureLengthMax = 20_000;

    // Normally the group has a leader much sooner. A member that waits for the start of the others must report that it
    // is ready too, or systemd would restart it again and again. etcd 3.6 waits for the same time.
    private static readonly TimeSpan _leaderTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Creates loggers that write single lines to standard error.</summary>
    public static ILoggerFactory Logs(LogLevel level) => LoggerFactory.Create(logging => AddConsole(logging, level));

    /// <summary>Adds what <see cref="Logs"/> writes.</summary>
    public static void AddConsole(ILoggingBuilder logging, LogLevel level) => logging
        .SetMinimumLevel(level)
        .AddFilter("Microsoft", LogLevel.Warning)
        // The command itself reports why a server cannot start, in one sentence.
        .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
        // If this category is enabled at any level, every request creates a scope and an activity.
        .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None)
        .AddConsole()
        .Services.AddSingleton<ConsoleFormatter>(new LogLineFormatter(new BootTimeProvider()))
        .Configure<ConsoleLoggerOptions>(console =>
        {
            console.FormatterName = nameof(LogLineFormatter);
            console.LogToStandardErrorThreshold = LogLevel.Trace;
            // If the reader of the output stops (a pager, a suspended terminal), lines are dropped. The store must not
            // wait.
            console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite;
        });

    /// <summary>
    /// Runs a started store as a service: <see cref="UntilEndAsync"/>, and the service manager is notified when the
    /// store serves requests and when it stops. A <paramref name="restart"/> stops only the store.
    /// </summary>
    public static async Task<int> ServeAsync(
        StoreServer server,
        InvocationConfiguration console,
        TimeProvider time,
        CancellationToken stop,
        CancellationToken restart)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, restart);
        var notifier = new ServiceNotifier(
            Environment.GetEnvironmentVariable(ServiceNotifier.Variable), console.Error);
        var ended = EndAsync(server, end.Token, CancellationToken.None);
        using var waiting = new CancellationTokenSource();
        await Task.WhenAny(server.Published, ended, Task.Delay(_leaderTimeout, time, waiting.Token));
        await waiting.CancelAsync();
        if (!ended.IsCompleted)
        {
            await notifier.SendAsync(ServiceNotifier.Ready);
            await ended;
        }

        if (!restart.IsCancellationRequested)
        {
            await notifier.SendAsync(ServiceNotifier.Stopping);
        }

        return await UntilEndAsync(server, console, end.Token, CancellationToken.None);
    }

    /// <summary>
    /// Waits until the store must stop or has failed, then stops it. Returns the exit code of the program.
    /// </summary>
    /// <param name="server">The store.</param>
    /// <param name="console">Receives the reason if the store failed.</param>
    /// <param name="stop">Stops this store while other members continue.</param>
    /// <param name="stopAll">Stops all members, so that no leadership transfer is needed.</param>
    public static async Task<int> UntilEndAsync(
        StoreServer server, InvocationConfiguration console, CancellationToken stop, CancellationToken stopAll)
    {
        await EndAsync(server, stop, stopAll);
        var hasFailed = server.Failure.IsCompleted;
        if (!hasFailed && !stopAll.IsCancellationRequested)
        {
            // The other members continue. After the transfer they need no election.
            await server.HandOverAsync();
        }

        await server.StopAsync();
        if (!hasFailed)
        {
            return 0;
        }

        var code = await FailAsync(console, await server.Failure);
        return server.IsRemoved ? Removed : code;
    }

    /// <summary>Writes the reason of a failure. Returns the exit code.</summary>
    public static async Task<int> FailAsync(InvocationConfiguration console, string sentence)
    {
        await WriteLineAsync(console.Error, $"{Prefix}{PlainText.Lines(sentence, FailureLengthMax)}");
        return Failed;
    }

    /// <summary>Writes text for people, without characters that control a terminal. Ignores write errors.</summary>
    public static Task WriteLineAsync(TextWriter writer, string line) =>
        WriteExactAsync(writer, PlainText.Lines(line, int.MaxValue).ReplaceLineEndings());

    /// <summary>Writes JSON in which those characters are escaped, so no value changes. Ignores write errors.</summary>
    public static Task WriteJsonAsync(TextWriter writer, string json) => WriteExactAsync(writer, PlainText.Json(json));

    /// <summary>
    /// Writes a line as it is, and ignores write errors. The output can be a file on a full disk. That must not stop a
    /// store or change the exit code.
    /// </summary>
    public static async Task WriteExactAsync(TextWriter writer, string line)
    {
        try
        {
            await writer.WriteLineAsync(line);
        }
        catch (IOException)
        {
            // The line is lost, because there is no other place to write it to.
        }
    }

    // Completes when the store must stop or has failed.
    private static async Task EndAsync(StoreServer server, CancellationToken stop, CancellationToken stopAll)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var end = stop.UnsafeRegister(static state => (state as TaskCompletionSource)?.TrySetResult(), ended);
        using var endOfAll = stopAll.UnsafeRegister(
            static state => (state as TaskCompletionSource)?.TrySetResult(), ended);
        await Task.WhenAny(ended.Task, server.Failure);
    }
}
