using System.Diagnostics;
using System.Globalization;

namespace Sampan.Cli.Dev;

/// <summary>
/// A process of <see cref="DevStoreCommand"/>. It ends when this process ends for any reason, because its standard
/// input ends then.
/// </summary>
internal sealed class StoreProcess : IDisposable
{
    // The exit codes of a process that was asked to end, or that was killed: by a signal, by Windows' Task Manager or
    // taskkill, or by a .NET program on Windows. A store that fails with one of them writes the reason.
    private static readonly int[] _endedFromOutside = [0, 128 + 9, 1, -1];

    private readonly Process _process;

    private StoreProcess(Process process, Task ended) => (_process, Ended) = (process, ended);

    /// <summary>The process ID.</summary>
    public int Id => _process.Id;

    /// <summary>Completes when the process has ended and all its output was processed.</summary>
    public Task Ended { get; }

    /// <summary>Starts a process.</summary>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="tell">Receives its state changes, including its end.</param>
    /// <param name="log">Receives its log lines.</param>
    public static StoreProcess Start(
        IReadOnlyList<string> command, Func<StatusUpdate, Task> tell, Func<string, Task> log)
    {
        var process = Process.Start(new ProcessStartInfo(command[0], command.Skip(1))
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            // Pool threads that spin before they sleep cause most of the CPU time of an idle store.
            Environment = { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" },
        }) ?? throw new InvalidOperationException($"{command[0]} did not start");
        return new StoreProcess(process, FollowAsync(process, tell, log));
    }

    /// <summary>Allows the process to open its data.</summary>
    public void AllowOpen()
    {
        try
        {
            _process.StandardInput.BaseStream.WriteByte(1);
            _process.StandardInput.BaseStream.Flush();
        }
        catch (IOException)
        {
            // The process has ended. Its end is reported separately.
        }
    }

    /// <summary>Asks the process to end.</summary>
    public void End() => _process.StandardInput.BaseStream.Dispose();

    /// <summary>Kills the process.</summary>
    public void Kill() => _process.Kill();

    /// <inheritdoc/>
    public void Dispose() => _process.Dispose();

    private static async Task FollowAsync(Process process, Func<StatusUpdate, Task> tell, Func<string, Task> log)
    {
        var reading = ReadLogAsync(process.StandardError, log);
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (StatusUpdate.Parse(line) is { } update)
            {
                await tell(update);
            }
        }

        var reason = await reading;
        await process.WaitForExitAsync();
        var code = process.ExitCode.ToString(CultureInfo.InvariantCulture);
        var end = reason is null && _endedFromOutside.Contains(process.ExitCode)
            ? new StatusUpdate(StoreState.Killed)
            : new StatusUpdate(StoreState.Failed, Reason: reason ?? $"It exited with code {code}.");
        await tell(end with { IsRemoved = process.ExitCode == Running.Removed });
    }

    // Returns the message with which the process ended, if there was one.
    private static async Task<string?> ReadLogAsync(StreamReader errors, Func<string, Task> log)
    {
        string? reason = null;
        while (await errors.ReadLineAsync() is { } line)
        {
            if (line.StartsWith(Running.Prefix, StringComparison.Ordinal))
            {
                reason = line[Running.Prefix.Length..];
            }
            else
            {
                await log(line);
            }
        }

        return reason;
    }
}
