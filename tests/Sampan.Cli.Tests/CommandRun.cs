using System.CommandLine;
using System.Diagnostics;
using Sampan.Cli.Commands;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests;

/// <summary>The output and the exit code of a command.</summary>
internal sealed record CommandRun(int Code, string Output, string Error)
{
    /// <summary>Runs the program with these arguments until it ends; in the quick level, inside this process.</summary>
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
            Output = output,
            Error = error,
            ProcessTerminationTimeout = null,
        };
        var code = await SampanCommand.RunAsync(arguments, console, stop);
        return new CommandRun(code, output.ToString(), error.ToString());
    }
}
