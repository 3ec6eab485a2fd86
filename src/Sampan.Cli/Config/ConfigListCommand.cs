using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Operations.Documents;

namespace Sampan.Cli.Config;

/// <summary><c>sampan config list</c>: shows the documents that have a release or are used by an instance.</summary>
internal static class ConfigListCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var command = new Command("list", "Lists the documents and how many instances use each.");
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var output = parsed.InvocationConfiguration.Output;
                var documents = await DocumentSummary.ReadAsync(cluster.Connection, cancellation);
                if (documents.Count == 0)
                {
                    await Running.WriteLineAsync(
                        output, "There are no documents yet. `sampan config set orders Price=12` creates one.");
                    return 0;
                }

                var table = Printing.Table("document", "main release", "rollout", "instances", "rejected by");
                foreach (var (name, state, instances, rejections) in documents)
                {
                    table.AddTexts(
                        name,
                        state.Release == 0 ? "(none)" : Text(state.Release),
                        state.Rollout is { } rollout ? $"{rollout.Release} for {rollout}" : string.Empty,
                        Text(instances),
                        Text(rejections));
                }

                Printing.Console(output).Write(table);
                return 0;
            }));
        return command;
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
