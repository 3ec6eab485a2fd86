using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Sampan.Io;
using Sampan.Server;
using Sampan.Server.Options;

namespace Sampan.Robustness.Tests.Power;

/// <summary>
/// The tests start this program, which is their own executable. It runs the store of <c>sampan server</c>, but with
/// small segments and frequent snapshots, so that a few writes cause every kind of change on the disk. A line of input
/// starts the store, and the next one stops it. The process continues, because starting a new one is slow. This does
/// not affect the tests: without power, no data reaches the disk.
/// </summary>
internal static class SmallMember
{
    /// <summary>Printed when the store has stopped and closed all its files.</summary>
    public const string Ended = "ended";

    /// <summary>Printed when the store stops because it has asked for a restart.</summary>
    public const string RestartIsDue = "a restart is due";

    /// <summary>The start of the output if a store fails with an exception that has no message for operators.</summary>
    public const string Untold = "UNEXPECTED EXCEPTION";

    /// <summary>Runs until the end of its input. The flags are those of <c>sampan server</c>.</summary>
    public static async Task<int> Main(string[] flags)
    {
        var given = flags.Chunk(2).ToDictionary(pair => pair[0][2..], pair => pair[1], StringComparer.Ordinal);
        var none = new Dictionary<string, string>(StringComparer.Ordinal);
        var options = ServerOptions.From(Settings.Gather(given, none, filePath: null)) with
        {
            SegmentBytes = 512 * 1024,
            RequestBytesMax = 32 * 1024,
            SnapshotEntries = 250,
            QueueFileBytes = 64 * 1024,

            // The entries of the queue are divided among many regions.
            CompactionMarginEntries = given.ContainsKey(QueueSettings.Listen) ? 20UL : 250,
        };
        using var logs = LoggerFactory.Create(logging => logging
            .AddFilter("Microsoft", LogLevel.Warning)
            .AddSimpleConsole(console => console.SingleLine = true));
        using var input = new StreamReader(Console.OpenStandardInput());
        while (await input.ReadLineAsync() is not null)
        {
            using var end = new CancellationTokenSource();
            var life = LiveAsync(options, logs, end.Token);
            await input.ReadLineAsync();
            await end.CancelAsync();
            await life;
            await Console.Out.WriteLineAsync(Ended);
        }

        return 0;
    }

    private static async Task LiveAsync(ServerOptions options, ILoggerFactory logs, CancellationToken end)
    {
        await Task.Yield();
        var restart = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var server = new StoreServer(options, new BootTimeProvider(), logs)
        {
            Restart = () => restart.TrySetResult(RestartIsDue),
        };
        await using (server)
        {
            try
            {
                await server.StartAsync(end);
                var reason = await Task.WhenAny(server.Failure, restart.Task).WaitAsync(end);
                await Console.Error.WriteLineAsync(await reason, CancellationToken.None);
            }
            catch (ServerFailedException exception)
            {
                await Console.Error.WriteLineAsync(exception.Message, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                // The store was stopped.
            }
            catch (Exception exception)
            {
                // The disk failed during a start. This stops the store, and the complete exception is printed.
                await Console.Error.WriteLineAsync($"{Untold}: {exception}", CancellationToken.None);
            }
        }
    }
}
