using System.Diagnostics;

namespace Sampan.Load.Queues;

/// <summary>The processes of a broker and their directory. Disposing it kills them and deletes the directory.</summary>
internal sealed class BrokerProcesses : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("sampan-load-queue-");
    private readonly List<Process> _processes = [];

    /// <summary>The directory.</summary>
    public string DataPath => _data.FullName;

    /// <summary>The CPU time that a process has used, in seconds.</summary>
    public static double CpuSecondsOf(int id)
    {
        using var process = Process.GetProcessById(id);
        return process.TotalProcessorTime.TotalSeconds;
    }

    /// <summary>Starts a process and returns its ID.</summary>
    public int Start(ProcessStartInfo start)
    {
        _processes.Add(ServerProcess.Start(start));
        return _processes[^1].Id;
    }

    /// <summary>Throws if a process has exited.</summary>
    public void RequireRunning()
    {
        if (_processes.Find(process => process.HasExited) is { } exited)
        {
            throw new InvalidOperationException($"{exited.StartInfo.FileName} exited with code {exited.ExitCode}");
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var process in Enumerable.Reverse(_processes))
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        _data.Delete(recursive: true);
    }
}
