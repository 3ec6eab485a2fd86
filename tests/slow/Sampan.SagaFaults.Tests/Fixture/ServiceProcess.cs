using Sampan.TestSupport.Processes;

namespace Sampan.SagaFaults.Tests.Fixture;

/// <summary>A process of one of the <see cref="Programs"/>. It can be killed, paused and started again.</summary>
/// <param name="arguments">Select the program.</param>
internal sealed class ServiceProcess(params string[] arguments) : IDisposable
{
    private const string Listens = "listens ";

    private ChildProcess? _process;
    private Uri? _address;

    /// <summary>Where it listens. It changes with each start.</summary>
    public Uri Address => _address ?? throw new InvalidOperationException("the process was not started");

    /// <summary>Whether it runs.</summary>
    public bool IsRunning => _process is { IsRunning: true };

    /// <summary>What it has written since its last start.</summary>
    public string Output => Process.Output;

    private ChildProcess Process => _process ?? throw new InvalidOperationException("the process was not started");

    /// <summary>Starts it. Returns when it listens.</summary>
    public async Task StartAsync()
    {
        _process?.Dispose();
        _process = new ChildProcess(Path.Combine(AppContext.BaseDirectory, "Sampan.SagaFaults.Tests"), arguments);
        _address = new Uri((await _process.LineAsync(Listens))[Listens.Length..]);
    }

    /// <summary>Waits for a task, but fails if the process ends before it.</summary>
    public Task WhileRunningAsync(Task task) => Process.WhileRunningAsync(task);

    /// <summary>Ends the process with SIGKILL.</summary>
    public void Kill() => Process.Kill();

    /// <summary>Requests an orderly end.</summary>
    public void Terminate() => Process.Signal("TERM");

    /// <summary>Waits until the process has ended in an orderly way.</summary>
    public async Task EndAsync() => Assert.True(await Process.EndAsync() == 0, Process.Output);

    /// <summary>Pauses the process.</summary>
    public void Pause() => Process.Signal("STOP");

    /// <summary>Continues the process.</summary>
    public void Resume() => Process.Signal("CONT");

    /// <inheritdoc/>
    public void Dispose() => _process?.Dispose();
}
