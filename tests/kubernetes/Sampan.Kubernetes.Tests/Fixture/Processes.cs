using System.Diagnostics;
using Sampan.TestClusters;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Fixture;

/// <summary>The processes of one test and their folder. A wait fails as soon as one of the processes exits.</summary>
internal sealed class Processes : IDisposable
{
    // Even a slow machine needs less time, unless a process hangs.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMinutes(8);

    // Other processes send no events, so they are polled. The interval does not affect the results.
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(250);

    // Guards the two collections.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ChildProcess> _running = new(StringComparer.Ordinal);
    private readonly List<ChildProcess> _started = [];

    /// <summary>The working directory of all processes.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("sampan-kube").FullName;

    /// <summary>The output of all processes, including those that have exited.</summary>
    public string Output
    {
        get
        {
            lock (_gate)
            {
                return string.Concat(_started.Select(process => process.Output));
            }
        }
    }

    /// <summary>Returns a path in <see cref="Folder"/>.</summary>
    public string PathOf(params string[] parts) => Path.Combine([Folder, .. parts]);

    /// <summary>Describes a process that inherits no settings of Sampan, Kubernetes or a proxy.</summary>
    public ProcessStartInfo Command(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = Folder };
        foreach (var name in start.Environment.Keys.Where(IsSetting).ToList())
        {
            start.Environment.Remove(name);
        }

        // Kubernetes then spends less of its CPU time on garbage collection.
        start.Environment["GOGC"] = "400";
        start.Environment["KUBECACHEDIR"] = PathOf("cache");
        return start;

        static bool IsSetting(string name) => name.StartsWith("SAMPAN_", StringComparison.Ordinal)
            || name.StartsWith("KUBE", StringComparison.Ordinal)
            || name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Starts a process that must run until <see cref="Kill"/> is called with its name.</summary>
    public ChildProcess Start(string name, ProcessStartInfo command)
    {
        lock (_gate)
        {
            var process = new ChildProcess(command);
            _started.Add(process);
            _running.Add(name, process);
            return process;
        }
    }

    /// <summary>Kills a process, if it is running.</summary>
    public void Kill(string name)
    {
        lock (_gate)
        {
            _running.Remove(name, out var process);
            process?.Kill();
        }
    }

    /// <summary>Runs a command. Returns its exit code and all of its output.</summary>
    public async Task<(int Code, string Said)> RunAsync(string program, params string[] arguments)
    {
        var (code, output, error) = await ChildProcess.RunAsync(Command(program, arguments));
        return (code, output + error);
    }

    /// <summary>Waits for a condition. A failed HTTP request counts as false.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var begun = TimeProvider.System.GetTimestamp();
        var failure = "the condition is false";
        while (TimeProvider.System.GetElapsedTime(begun) < _timeLimit)
        {
            var exited = LastLines(process => !process.IsRunning, 40);
            Assert.True(exited.Length == 0, $"A process exited while the test waited until {what}:\n{exited}");
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException)
            {
                failure = exception.Message;
            }

            await Task.Delay(_interval, TimeProvider.System, CancellationToken.None);
        }

        Assert.Fail($"The test waited in vain until {what}: {failure}\n{LastLines(_ => true, 10)}");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _started.ForEach(process => process.Dispose());
        Directory.Delete(Folder, recursive: true);
    }

    private string LastLines(Func<ChildProcess, bool> isShown, int count)
    {
        lock (_gate)
        {
            return string.Join('\n', _running.Where(pair => isShown(pair.Value)).SelectMany(
                pair => pair.Value.Output.Split('\n').TakeLast(count).Select(line => $"{pair.Key}: {line}")));
        }
    }
}
