using System.CommandLine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.Connections;

/// <summary>Runs the commands that call the key-value store.</summary>
internal static class KeyValueRuns
{
    private const int InterruptedCode = 130;

    // The first request creates the groups of the store, which need an election.
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs a command, which returns the exit code. Reports why it failed.</summary>
    public static Task<int> RunStoreAsync(
        this ConnectionOptions connection, ParseResult parsed, Func<KeyValueStore, Task<int>> run) =>
        connection.RunClientAsync(parsed, client => run(client.KeyValues()));

    /// <summary>The same for a command that also uses other groups, optionally through only one endpoint.</summary>
    public static async Task<int> RunClientAsync(
        this ConnectionOptions connection, ParseResult parsed, Func<SampanClient, Task<int>> run, Uri? only = null)
    {
        var options = connection.ClientOptionsOf(parsed, only);
        options.RequestTimeout = _requestTimeout;
        using var client = new SampanClient(options);
        string reason;
        try
        {
            return await run(client);
        }
        catch (RaftException exception)
        {
            reason = Explain(exception, options.UserName is not null);
        }
        catch (CommandException exception)
        {
            reason = $"{exception.Message.TrimEnd('.')}.";
        }
        catch (IOException exception)
        {
            reason = exception.Message;
        }
        catch (UnauthorizedAccessException exception)
        {
            reason = exception.Message;
        }
        catch (OperationCanceledException)
        {
            return InterruptedCode;
        }

        return await Running.FailAsync(parsed.InvocationConfiguration, reason);
    }

    private static string Explain(RaftException failure, bool hasUser)
    {
        var advice = failure.Outcome == RequestOutcome.Unknown ? " The write may have taken effect."
            : failure.Code == RaftErrorCode.AccessDenied && !hasUser
                ? $" To name a user, {UserArgument.HowToGive}. An application may need --header instead."
            : string.Empty;
        return $"{failure.Message.TrimEnd('.')}.{advice}";
    }
}
