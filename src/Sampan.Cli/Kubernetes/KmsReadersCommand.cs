using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Config;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Kubernetes.Kms;
using Sampan.Secrets;

namespace Sampan.Cli.Kubernetes;

/// <summary><c>sampan kms readers</c>: manages the RSA keys that can decrypt the keys of the plug-in.</summary>
internal static class KmsReadersCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var list = List(connection);
        var command = new ExplainedCommand(
            "readers",
            "Lists, adds and removes the readers that can decrypt the keys.",
            """
            Without a command, it lists the readers. If a change is interrupted, run `add`
            with the file of any current reader to complete it.

            Examples:
              sampan kms readers add node4.pub --private-key recovery.key
              sampan kms readers remove node1 --private-key recovery.key
            """)
        {
            list, Add(connection), Remove(connection),
        };
        command.Action = list.Action;
        return command;
    }

    private static Command List(ConnectionOptions connection)
    {
        var command = new Command("list", "Lists the readers, and how many keys each can decrypt.");
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var records = await KmsRecords.ReadAsync(cluster.Connection, cancellation);
            var table = Printing.Table("reader", "fingerprint", "keys");
            foreach (var reader in records.RequireCreated().Readers)
            {
                table.AddTexts(
                    reader.Name, reader.Fingerprint, $"{records.CountKeysOf(reader)} of {records.Keys.Count}");
            }

            Printing.Console(parsed.InvocationConfiguration.Output).Write(table);
            return 0;
        }));
        return command;
    }

    private static Command Add(ConnectionOptions connection)
    {
        var files = KmsCommand.PublicKeys();
        var command = new Command("add", "Adds readers, and encrypts all keys for them.") { files };
        return Change(connection, command, (parsed, editor, key, cancellation) =>
            editor.AddAsync([.. parsed.GetRequiredValue(files).Select(SecretReader.Load)], key, cancellation));
    }

    private static Command Remove(ConnectionOptions connection)
    {
        var names = new Argument<string[]>("READER")
        {
            Description = "The names of the readers.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command("remove", "Removes readers, and rotates the key.") { names };
        return Change(connection, command, async (parsed, editor, key, cancellation) =>
        {
            var removed = parsed.GetRequiredValue(names).Select(SecretReader.NameOf).ToList();
            var (id, readers) = await editor.RemoveAsync(removed, key, cancellation);
            await KmsCommand.ReportRotationAsync(parsed, id, readers);
        });
    }

    private static Command Change(
        ConnectionOptions connection,
        Command command,
        Func<ParseResult, KmsEditor, PrivateKey, CancellationToken, Task> change)
    {
        var keyFile = KmsCommand.PrivateKeyFile("The private key of a current reader.");
        command.Add(keyFile);
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            using var key = PrivateKey.Load(parsed.GetRequiredValue(keyFile));
            await KmsCommand.WarnAsync(parsed, key.Warning);
            var (editor, console) = (new KmsEditor(cluster.Connection), parsed.InvocationConfiguration);
            await SecretRisks.ConfirmReadersAsync(cluster.Connection, console.Error, cancellation);
            await change(parsed, editor, key, cancellation);
            var (readers, skipped) = await editor.ResealAsync(key, cancellation);
            await Running.WriteLineAsync(console.Output, $"The readers are now {KmsRecords.NamesOf(readers)}.");
            return skipped.Count == 0 ? 0 : await Running.FailAsync(
                console,
                "These keys were not updated, because they are damaged or need another reader's private key: "
                + $"{PlainText.Name(string.Join(", ", skipped))}.");
        }));
        return command;
    }
}
