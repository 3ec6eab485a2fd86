using System.Diagnostics;
using System.Text.RegularExpressions;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

/// <summary>Runs the program in a separate process and reads its output while it runs.</summary>
internal sealed class ProgramRun : IDisposable
{
    // The limit only ends a failing test; it is long because machines can be slow.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMinutes(4);

    private readonly Process _process;
    private readonly List<string> _output = [];
    private readonly Task<string> _error;

    /// <summary>Starts the program.</summary>
    public ProgramRun(params string[] arguments)
        : this([], arguments)
    {
    }

    /// <summary>Starts the program with additional environment variables, as <c>NAME=VALUE</c>.</summary>
    public ProgramRun(string[] variables, string[] arguments)
        : this(variables, TestedProgram.Path, arguments)
    {
    }

    private ProgramRun(string[] variables, string program, string[] arguments)
    {
        // A shell that runs the tests in the background may ignore SIGINT, and child processes inherit that.
        var start = new ProcessStartInfo("env", ["--default-signal=INT", .. variables, program, .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        _error = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Starts another program. Its errors are part of its output.</summary>
    public static ProgramRun Of(string program, params string[] arguments) =>
        new([], "sh", ["-c", "exec \"$@\" 2>&1", "sh", program, .. arguments]);

    /// <summary>Reads lines until one matches. Returns the match.</summary>
    public async Task<Match> UntilAsync(string pattern)
    {
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(_timeLimit, TimeProvider.System) is { } line)
        {
            _output.Add(line);
            if (Regex.Match(line, pattern, RegexOptions.None, TimeSpan.FromSeconds(1)) is { Success: true } match)
            {
                return match;
            }
        }

        throw new InvalidOperationException($"no '{pattern}' in:\n{string.Join('\n', _output)}\n{await _error}");
    }

    /// <summary>Waits until the program has ended. Returns its exit code and its error output.</summary>
    public async Task<(int Code, string Error)> EndAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(_timeLimit, TimeProvider.System);
        return (_process.ExitCode, (await _error).TrimEnd());
    }

    /// <summary>Sends a signal to the program or to another process.</summary>
    public void Signal(string signal, int? process = null) =>
        ChildProcess.Signal(signal.TrimStart('-'), process ?? _process.Id);

    /// <summary>Waits until a process has ended that is not a child of this one.</summary>
    public static async Task UntilGoneAsync(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            await process.WaitForExitAsync().WaitAsync(_timeLimit, TimeProvider.System);
        }
        catch (ArgumentException)
        {
            // The process has ended already.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        _process.Dispose();
    }
}
