using System.CommandLine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.Groups;

/// <summary>Runs a command that changes all groups of one embedded store.</summary>
internal static class StoreChange
{
    /// <summary>Makes the change, prints the sentence that it returns, and returns the exit code.</summary>
    public static async Task<int> RunAsync(
        GroupTarget target, ParseResult parsed, Func<SampanClient, Task<string>> change)
    {
        using var client = new SampanClient(target.Connection.ClientOptionsOf(parsed));
        try
        {
            await Running.WriteLineAsync(parsed.InvocationConfiguration.Output, await change(client));
            return 0;
        }
        catch (RaftException exception)
        {
            return await Running.FailAsync(parsed.InvocationConfiguration, $"{exception.Message.TrimEnd('.')}.");
        }
        catch (OperationCanceledException)
        {
            return GroupCommand.InterruptedCode;
        }
    }

    /// <summary>Returns a number of groups as text.</summary>
    public static string Count(uint groups) => groups == 1 ? "1 group" : $"{groups} groups";
}
