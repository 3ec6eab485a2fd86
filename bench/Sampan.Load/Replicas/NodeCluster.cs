using System.Diagnostics;
using System.Globalization;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Replicas;

/// <summary>Three members on this machine, each a process of this program with its own data.</summary>
internal sealed class NodeCluster : IDisposable
{
    private const int Members = 3;
    private const int AttemptsMax = 300;

    private const string DefaultSettings =
        """{ "runtimeOptions": { "framework": { "name": "Microsoft.AspNetCore.App", "version": "11.0.0" } } }""";

    private readonly List<Process> _processes = [];
    private readonly List<ProcessStartInfo> _starts = [];
    private readonly string _path = Directory.CreateTempSubdirectory("sampan-load-").FullName;
    private readonly TimeProvider _time;

    /// <summary>Starts the members.</summary>
    public NodeCluster(Contender contender, TimeProvider time)
    {
        (Name, _time) = (contender.Name, time);
        var settings = Path.ChangeExtension(contender.Assembly, "runtimeconfig.json");
        if (contender.HasDefaults)
        {
            settings = Path.Combine(_path, "default.runtimeconfig.json");
            File.WriteAllText(settings, DefaultSettings);
        }

        var ports = Ports.Take(Members);
        for (var member = 0; member < Members; member++)
        {
            var start = new ProcessStartInfo(contender.System is null ? contender.Assembly : "dotnet")
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            };
            start.Environment[NodeProcess.KeysVariable] = contender.Keys.ToString(CultureInfo.InvariantCulture);
            string[] arguments =
            [
                .. contender.System is { } system
                    ? ["exec", "--runtimeconfig", settings, contender.Assembly, "node", system]
                    : Array.Empty<string>(),
                member.ToString(CultureInfo.InvariantCulture),
                string.Join(',', ports),
                Path.Combine(_path, member.ToString(CultureInfo.InvariantCulture)),
            ];
            foreach (var argument in arguments)
            {
                start.ArgumentList.Add(argument);
            }

            _starts.Add(start);
        }

        Start();
    }

    /// <summary>The name in the results.</summary>
    public string Name { get; }

    /// <summary>The CPU time that all members have used, in seconds.</summary>
    public double CpuSeconds
    {
        get
        {
            _processes.ForEach(process => process.Refresh());
            return _processes.Sum(process => process.TotalProcessorTime.TotalSeconds);
        }
    }

    /// <summary>Starts the members on their data.</summary>
    public void Start() => _processes.AddRange(
        _starts.Select(start => Process.Start(start) ?? throw new InvalidOperationException("no process was started")));

    /// <summary>Kills all members, or lets them stop in an orderly way.</summary>
    public void Stop(bool isOrderly)
    {
        foreach (var process in _processes)
        {
            if (isOrderly)
            {
                process.StandardInput.Close();
            }
            else
            {
                process.Kill();
            }
        }

        foreach (var process in _processes)
        {
            process.WaitForExit();
            process.Dispose();
        }

        _processes.Clear();
    }

    /// <summary>Sends a signal to all members: <c>STOP</c> or <c>CONT</c>.</summary>
    public void Signal(string signal) => _processes.ForEach(process => ChildProcess.Signal(signal, process.Id));

    /// <summary>Waits for a leader, sends it an order, and returns its answer.</summary>
    public async Task<string> AskLeaderAsync(string order)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            foreach (var process in _processes)
            {
                if (await AskAsync(process, "leads") is "yes")
                {
                    return await AskAsync(process, order);
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), _time);
        }

        throw new InvalidOperationException($"{Name} has no leader");
    }

    private static async Task<string> AskAsync(Process process, string order)
    {
        await process.StandardInput.WriteLineAsync(order);
        await process.StandardInput.FlushAsync();
        return await process.StandardOutput.ReadLineAsync()
            ?? throw new InvalidOperationException("a member has ended");
    }

    /// <summary>Stops all members and deletes their data.</summary>
    public void Dispose()
    {
        Stop(isOrderly: false);
        Directory.Delete(_path, recursive: true);
    }
}
