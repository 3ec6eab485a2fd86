using System.CommandLine;
using System.Diagnostics;
using Sampan.Cli.Commands;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

/// <summary>The output and the exit code of a command.</summary>
internal sealed record CommandRun(int Code, string Output, string Error)
{
    /// <summary>Runs the program until it ends. Unless it is published, it runs inside this process.</summary>
    public static async Task<CommandRun> OfAsync(params string[] arguments)
    {
        if (!TestedProgram.IsPublished)
        {
            return await OfAsync(arguments, CancellationToken.None);
        }

        var (code, output, error) = await ChildProcess.RunAsync(new ProcessStartInfo(TestedProgram.Path, arguments));
        return new CommandRun(code, output, error);
    }

    /// <summary>Runs the program inside this process until it ends. The token requests its end.</summary>
    public static async Task<CommandRun> OfAsync(string[] arguments, CancellationToken stop)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var console = new InvocationConfiguration
        {
            // Commands write from several threads, which the real console allows.
            Output = TextWriter.Synchronized(output),
            Error = TextWriter.Synchronized(error),
            ProcessTerminationTimeout = null,
        };
        var code = await SampanCommand.RunAsync(arguments, console, stop);
        return new CommandRun(code, output.ToString(), error.ToString());
    }
}
