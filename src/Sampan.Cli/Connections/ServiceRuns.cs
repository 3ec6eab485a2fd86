using System.CommandLine;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Documents;
using Sampan.Io;
using Sampan.Secrets;

namespace Sampan.Cli.Connections;

/// <summary>Runs the commands that use the etcd keys of services.</summary>
internal static class ServiceRuns
{
    // Each endpoint is tried at least once, and a member waits for an election before it answers.
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Runs a command, which returns the exit code. Reports why it failed. The log gets problems of the connection.
    /// </summary>
    public static async Task<int> RunAsync(
        this ConnectionOptions given, ParseResult parsed, Func<ClusterAccess, Task<int>> run, ILogger? logger = null)
    {
        var console = parsed.InvocationConfiguration;
        var options = given.EtcdOptionsOf(parsed, _requestTimeout);
        try
        {
            var time = new BootTimeProvider();
            using var connection = new EtcdConnection(options, time, logger ?? NullLogger.Instance);
            if (logger is null)
            {
                connection.Warnings.Print = warning => console.Error.WriteLine($"{Running.Prefix}warning: {warning}.");
            }

            return await run(new ClusterAccess(connection, options.UserName ?? Environment.UserName, time));
        }
        catch (EtcdException exception)
        {
            return await Running.FailAsync(console, Explain(exception.Message));
        }
        catch (Exception exception) when (exception is PublishException or SecretException)
        {
            return await Running.FailAsync(console, exception.Message);
        }
    }

    // Says what to do about the errors that an administrator can resolve.
    private static string Explain(string message) => message switch
    {
        "etcdserver: user name is empty" => $"The cluster needs a user: {UserArgument.HowToGive}.",
        "etcdserver: permission denied" =>
            "The user lacks a permission. docs/operate/security.md lists the permissions that the "
            + "commands need.",
        _ => message,
    };
}
