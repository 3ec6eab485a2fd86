using System.Collections.Concurrent;
using System.Globalization;
using System.Threading.Channels;
using Sampan.TestSupport.Processes;

namespace Sampan.ServiceFaults.Tests;

/// <summary>A process of <see cref="InstanceProgram"/>, and what it printed.</summary>
internal sealed class InstanceProcess : IDisposable
{
    // Even a slow machine needs less time, unless a process hangs.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMinutes(4);

    private readonly ConcurrentDictionary<string, Channel<string>> _values = new();
    private readonly ConcurrentQueue<string> _all = new();
    private readonly ChildProcess _process;

    /// <summary>Starts an instance that connects to all members of a cluster.</summary>
    public InstanceProcess(IEnumerable<Uri> cluster, string lastGoodFile, TimeSpan sessionTtl)
    {
        _process = new ChildProcess(
            Path.Combine(AppContext.BaseDirectory, "Sampan.ServiceFaults.Tests"),
            string.Join(',', cluster),
            lastGoodFile,
            $"{sessionTtl}");
        _ = ReadAsync();
    }

    /// <summary>Whether it has not ended yet.</summary>
    public bool IsRunning => _process.IsRunning;

    /// <summary>All lines of this kind.</summary>
    public IEnumerable<string> All(string kind) =>
        _all.Where(line => line.StartsWith($"{kind} ", StringComparison.Ordinal));

    /// <summary>Waits for the next value of a kind.</summary>
    public async Task<string> NextAsync(string kind)
    {
        using var limit = new CancellationTokenSource(_timeLimit, TimeProvider.System);
        try
        {
            return await _process.WhileRunningAsync(ValuesOf(kind).Reader.ReadAsync(limit.Token).AsTask());
        }
        catch (OperationCanceledException exception)
        {
            throw new TimeoutException(
                $"the instance did not print \"{kind}\":\n{string.Join('\n', _all)}", exception);
        }
    }

    /// <summary>Waits until a kind has this value.</summary>
    public async Task UntilAsync(string kind, object value)
    {
        var text = Convert.ToString(value, CultureInfo.InvariantCulture);
        while (!string.Equals(await NextAsync(kind), text, StringComparison.Ordinal))
        {
        }
    }

    /// <summary>Waits for the next number of a kind.</summary>
    public async Task<long> NextNumberAsync(string kind) =>
        long.Parse(await NextAsync(kind), CultureInfo.InvariantCulture);

    /// <summary>Requests a permit. Returns whether the quota gave one.</summary>
    public async Task<bool> HasPermitAsync()
    {
        await _process.Input.WriteLineAsync();
        return bool.Parse(await NextAsync("permit"));
    }

    /// <summary>Pauses the process.</summary>
    public void Pause() => _process.Signal("STOP");

    /// <summary>Continues the process.</summary>
    public void Resume() => _process.Signal("CONT");

    /// <summary>Ends the process with SIGKILL.</summary>
    public void Kill() => _process.Kill();

    /// <inheritdoc/>
    public void Dispose() => _process.Dispose();

    private Channel<string> ValuesOf(string kind) => _values.GetOrAdd(kind, _ => Channel.CreateUnbounded<string>());

    private async Task ReadAsync()
    {
        await foreach (var line in _process.Lines)
        {
            _all.Enqueue(line);
            var parts = line.Split(' ', 2);
            ValuesOf(parts[0]).Writer.TryWrite(parts[^1]);
        }
    }
}
