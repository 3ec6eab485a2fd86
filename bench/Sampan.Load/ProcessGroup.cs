using System.Diagnostics;
using Sampan.TestSupport.Processes;

namespace Sampan.Load;

/// <summary>The servers of one system and their directory. Disposing it kills them and deletes the directory.</summary>
internal sealed class ProcessGroup : IDisposable
{
    private readonly SortedDictionary<int, ChildProcess> _children = [];

    /// <summary>The directory.</summary>
    public string DataPath { get; } = Directory.CreateTempSubdirectory("sampan-load-").FullName;

    /// <summary>The current state of the processes.</summary>
    public IReadOnlyList<Process> Running
    {
        get
        {
            RequireRunning();
            return [.. _children.Values.Select(child => Process.GetProcessById(child.Id))];
        }
    }

    /// <summary>The CPU time that the running processes have used.</summary>
    public double CpuSeconds => Running.Sum(process => process.TotalProcessorTime.TotalSeconds);

    /// <summary>Starts the process with a number.</summary>
    public void Start(int number, ProcessStartInfo start) => _children.Add(number, new ChildProcess(start));

    /// <summary>Kills a process, and waits until it has exited.</summary>
    public void Kill(int number)
    {
        _children.Remove(number, out var child);
        child?.Dispose();
    }

    /// <summary>Throws an exception with the output of a process that has exited by itself.</summary>
    public void RequireRunning()
    {
        if (_children.Values.FirstOrDefault(child => !child.IsRunning) is { } exited)
        {
            throw new InvalidOperationException($"A server exited with code {exited.ExitCode}:\n{exited.Output}");
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var child in _children.Values.Where(child => child.IsRunning))
        {
            Process.GetProcessById(child.Id).Kill(entireProcessTree: true);
            child.Dispose();
        }

        Directory.Delete(DataPath, recursive: true);
    }
}
