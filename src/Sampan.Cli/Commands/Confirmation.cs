namespace Sampan.Cli.Commands;

/// <summary>Asks before a risky change, if a person can answer.</summary>
internal static class Confirmation
{
    /// <summary>The error after any answer but yes.</summary>
    public const string Declined = "Nothing was changed.";

    /// <summary>Returns whether the command may continue. Without a terminal, it may.</summary>
    public static async Task<bool> AskAsync(string question, TextWriter error, CancellationToken stop)
    {
        if (error != Console.Error || Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            return true;
        }

        await error.WriteAsync($"{question} [y/N] ", CancellationToken.None);
        var answer = ReadLineAsync();
        await ((Task)answer).WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested && await answer is "y" or "Y" or "yes";
    }

    // The console blocks its thread, and Ctrl-C must still end the command.
    private static async Task<string?> ReadLineAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return Console.ReadLine()?.Trim();
    }
}
