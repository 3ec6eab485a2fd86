using System.Diagnostics;
using System.Globalization;

namespace Sampan.Load.Kit;

/// <summary>Another process of this program. Its output is not kept, because that would distort measurements.</summary>
internal sealed class LoadProcess : IDisposable
{
    private readonly Process _process;

    private LoadProcess(Process process) => _process = process;

    /// <summary>The number of the process.</summary>
    public int Id => _process.Id;

    /// <summary>The processor time that it has used.</summary>
    public TimeSpan ProcessorTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>The memory that only this process uses, without the files that others can share.</summary>
    public long PrivateBytes => PrivateBytesOf(Id);

    /// <summary>Returns the same for any process.</summary>
    public static long PrivateBytesOf(int id) => 1024 * File.ReadLines($"/proc/{id}/smaps_rollup")
        .Where(line => line.StartsWith("Private_Dirty:", StringComparison.Ordinal))
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1])
        .Sum(kilobytes => long.Parse(kilobytes, CultureInfo.InvariantCulture));

    /// <summary>Starts this program with other arguments, and with the garbage collector of most programs.</summary>
    public static LoadProcess Start(params string[] arguments) => Start(arguments, isOptimized: false);

    /// <summary>
    /// Starts this program with other arguments. If it is optimized, the runtime compiles each method completely before
    /// its first call. Otherwise, it compiles some again minutes later. A directory selects another build.
    /// </summary>
    public static LoadProcess Start(string[] arguments, bool isOptimized, string? folder = null)
    {
        var own = Environment.ProcessPath ?? throw new InvalidOperationException("the program has no path");
        return Start(new ProcessStartInfo(folder is null ? own : Path.Combine(folder, "Sampan.Load"), arguments)
        {
            Environment =
            {
                ["DOTNET_gcServer"] = "0",
                ["DOTNET_gcConcurrent"] = "1",
                ["DOTNET_TieredCompilation"] = isOptimized ? "0" : "1",
            },
        });
    }

    /// <summary>Starts any program that answers lines.</summary>
    public static LoadProcess Start(ProcessStartInfo start)
    {
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        return new LoadProcess(
            Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start"));
    }

    /// <summary>Returns the next line that it writes; null after the last one.</summary>
    public async Task<string?> ReadAsync(CancellationToken cancellation) =>
        await _process.StandardOutput.ReadLineAsync(cancellation);

    /// <summary>Writes a line to its standard input. Nothing happens if it has ended.</summary>
    public async Task WriteAsync(string line)
    {
        try
        {
            await _process.StandardInput.WriteLineAsync(line);
            await _process.StandardInput.FlushAsync();
        }
        catch (IOException)
        {
            // It was killed.
        }
    }

    /// <summary>Pauses the process. It continues even if this program ends earlier.</summary>
    public async Task PauseAsync(TimeSpan duration, CancellationToken cancellation)
    {
        var commands = string.Create(
            CultureInfo.InvariantCulture, $"kill -STOP {Id}; sleep {duration.TotalSeconds:0.000}; kill -CONT {Id}");
        using var shell = Process.Start("sh", ["-c", commands]);
        await shell.WaitForExitAsync(cancellation);
    }

    /// <summary>Kills the process, and waits until it has ended.</summary>
    public void Kill()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }
}
