using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Documents;

namespace Sampan.Cli.Config;

/// <summary><c>sampan config</c>: shows and changes the configuration of services.</summary>
internal static class ConfigCommand
{
    private const string Table = "table", Json = "json";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var command = new ExplainedCommand(
            "config",
            "Shows and changes the configuration of running services.",
            """
            DOCUMENT is a name that an application passes to AddSampanConfiguration, usually
            the name of the service. Each change creates a release, which running instances
            use immediately. With --percent or --label, only some instances use the release,
            until you run `promote` or `rollback`. Works with any etcd v3 server.

            Examples:
              sampan config list
              sampan config set orders Payments:Timeout=00:00:05
              sampan config set orders Payments:Timeout=00:00:09 --percent 10
              sampan config status orders
              sampan config promote orders
            """)
        {
            ConfigListCommand.Create(connection),
            ConfigSetCommand.Create(connection),
            ConfigSetCommand.CreateImport(connection),
            Get(connection),
            Status(connection),
            Promote(connection),
            RollBack(connection),
            History(connection),
            Diff(connection),
            Delete(connection),
            ConfigReadersCommand.Create(connection),
        };
        connection.AddTo(command);
        return command;
    }

    /// <summary>Creates the argument for the document.</summary>
    public static Argument<string> Document() => new("DOCUMENT")
    {
        Description = "The name of the document, usually the name of a service.",
        CustomParser = parsed =>
        {
            var name = parsed.Tokens[0].Value;
            if (!ConfigurationKeys.IsName(name))
            {
                parsed.AddError(
                    $"DOCUMENT is '{name}'; it must have only a to z, 0 to 9 and hyphens, and at most 63 characters.");
            }

            return name;
        },
    };

    /// <summary>Creates the option for a reader's private key. <c>--key</c> is the key of the TLS client.</summary>
    public static Option<string?> PrivateKey(string description) =>
        new("--private-key") { Description = description, HelpName = "path" };

    /// <summary>Creates a command whose first argument is the document.</summary>
    public static Command Simple(
        ConnectionOptions connection, string name, string description, Func<ConfigDocument, Task> run) =>
        Simple(connection, name, description, (document, _) => run(document));

    /// <summary>The same for a command that has further arguments.</summary>
    public static Command Simple(
        ConnectionOptions connection, string name, string description, Func<ConfigDocument, ParseResult, Task> run)
    {
        var document = Document();
        var command = new Command(name, description) { document };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed, document, found => run(found, parsed), cancellation));
        return command;
    }

    private static ExplainedCommand Get(ConnectionOptions connection)
    {
        var document = Document();
        var name = new Argument<string?>("NAME")
        {
            Description = "Prints only this value.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var release = new Option<int?>("--release")
        {
            Description = "Shows this release instead of the main release.",
            HelpName = "number",
            CustomParser = parsed => Numbers.Parse<int>(parsed, "--release", (1, int.MaxValue)),
        };
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table or json.",
            HelpName = "format",
            DefaultValueFactory = _ => Table,
        };
        format.AcceptOnlyFromAmong(Table, Json);
        var key = PrivateKey("Decrypts the secrets with this private key of a reader.");
        var command = new ExplainedCommand(
            "get",
            "Shows the values of a document.",
            """
            To edit all values of a document:
              sampan config get orders -w json > orders.json
              sampan config import orders orders.json
            """)
        {
            document, name, release, format, key,
        };
        command.Aliases.Add("show");
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            document,
            found => ConfigTables.ShowValuesAsync(
                found,
                parsed.GetValue(name),
                parsed.GetValue(release),
                string.Equals(parsed.GetValue(format), Json, StringComparison.Ordinal),
                parsed.GetValue(key)),
            cancellation));
        return command;
    }

    private static Command Status(ConnectionOptions connection) => Simple(
        connection, "status", "Shows which release each instance uses or has rejected.",
        ConfigTables.ShowStatusAsync);

    private static Command History(ConnectionOptions connection) => Simple(
        connection, "history", "Lists the releases with their authors and notes.", ConfigTables.ShowHistoryAsync);

    private static Command RollBack(ConnectionOptions connection)
    {
        var key = PrivateKey("Decrypts the secrets of the previous release, if a reader was added since.");
        var command = Simple(
            connection,
            "rollback",
            "Cancels a rollout. Without a rollout, returns to the previous main release.",
            (document, parsed) => RollBackAsync(document, parsed.GetValue(key)));
        command.Add(key);
        return command;
    }

    private static async Task RollBackAsync(ConfigDocument document, string? keyPath)
    {
        using var key = await document.LoadKeyAsync(keyPath);
        await SecretRisks.ConfirmRollbackAsync(document);
        var (main, exposed) = await document.Publisher.RollBackAsync(key, document.Cancellation);
        await document.WarnOfRemovedReadersAsync(exposed);
        await document.ReportAsync(main);
    }

    private static Command Promote(ConnectionOptions connection)
    {
        var isForced = new Option<bool>("--force")
        {
            Description = "Promotes the release even if an instance has rejected it.",
        };
        var command = Simple(
            connection,
            "promote",
            "Completes a rollout: its release becomes the main release.",
            (document, parsed) => PromoteAsync(document, parsed.GetValue(isForced)));
        command.Add(isForced);
        return command;
    }

    private static async Task PromoteAsync(ConfigDocument document, bool isForced)
    {
        var main = await document.Publisher.PromoteAsync(isForced, document.Cancellation);
        await document.ReportAsync(main);
    }

    private static Command Delete(ConnectionOptions connection)
    {
        var isForced = new Option<bool>("--force")
        {
            Description = "Deletes the document even if running instances use it.",
        };
        var command = Simple(
            connection,
            "delete",
            "Deletes a document with all its releases.",
            async (document, parsed) =>
            {
                await document.Publisher.DeleteAsync(parsed.GetValue(isForced), document.Cancellation);
                await document.SayAsync($"{document.Name} and its releases are deleted.");
            });
        command.Add(isForced);
        return command;
    }

    private static Command Diff(ConnectionOptions connection)
    {
        var document = Document();
        var from = Release("FROM");
        var to = Release("TO");
        var command = new Command("diff", "Compares two releases.") { document, from, to };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            document,
            found => ConfigTables.ShowDifferencesAsync(found, parsed.GetValue(from), parsed.GetValue(to)),
            cancellation));
        return command;
    }

    private static Argument<int> Release(string name) => new(name)
    {
        Description = "The number of a release.",
        CustomParser = parsed => Numbers.Parse<int>(parsed, name, (1, int.MaxValue)),
    };
}
