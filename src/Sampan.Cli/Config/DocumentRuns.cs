using System.CommandLine;
using Sampan.Cli.Connections;
using Sampan.Documents;

namespace Sampan.Cli.Config;

/// <summary>Runs the commands of <c>sampan config</c> that name a document.</summary>
internal static class DocumentRuns
{
    /// <summary>Runs a command with a document. Returns 0, or reports why it failed.</summary>
    public static Task<int> RunAsync(
        this ConnectionOptions connection,
        ParseResult parsed,
        Argument<string> document,
        Func<ConfigDocument, Task> run,
        CancellationToken cancellation) =>
        connection.RunAsync(parsed, async cluster =>
        {
            var name = parsed.GetValue(document) ?? string.Empty;
            await run(new ConfigDocument(
                name,
                cluster.Connection,
                new DocumentReader(cluster.Connection, name),
                new DocumentPublisher(cluster.Connection, name, cluster.Author, cluster.Time),
                cluster.Time,
                parsed.InvocationConfiguration.Output,
                parsed.InvocationConfiguration.Error,
                cancellation));
            return 0;
        });
}
