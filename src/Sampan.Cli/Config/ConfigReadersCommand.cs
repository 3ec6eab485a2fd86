using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Documents;
using Sampan.Secrets;

namespace Sampan.Cli.Config;

/// <summary><c>sampan config readers</c>: manages the keys that can decrypt the secrets of a document.</summary>
internal static class ConfigReadersCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection) => new ExplainedCommand(
        "readers",
        "Manages the keys that can decrypt the secrets of a document.",
        """
        A reader is an RSA public key, named after its file. Add one for the service,
        and one whose private key you keep offline for recovery.

        Examples:
          openssl genrsa -out orders.key 3072
          openssl rsa -in orders.key -pubout -out orders.pub
          sampan config readers add orders orders.pub recovery.pub
          sampan config readers remove orders laptop --private-key recovery.key
        """)
    {
        ConfigCommand.Simple(connection, "list", "Lists the readers and their fingerprints.", ListAsync),
        Change(
            connection,
            ("add", "Adds readers, and encrypts all secrets for them."),
            new("FILE") { Description = "Public keys in PEM format." },
            AddAsync),
        Change(
            connection,
            ("remove", "Removes readers, and encrypts all secrets for the remaining ones."),
            new("READER") { Description = "The names of the readers." },
            RemoveAsync),
    };

    private static Command Change(
        ConnectionOptions connection,
        (string Name, string Description) text,
        Argument<string[]> readers,
        Func<ConfigDocument, string[], PrivateKey?, Task> run)
    {
        readers.Arity = ArgumentArity.OneOrMore;
        var path = ConfigCommand.PrivateKey("The private key of a current reader. Required if there are secrets.");
        var command = ConfigCommand.Simple(connection, text.Name, text.Description, async (document, parsed) =>
        {
            using var key = await document.LoadKeyAsync(parsed.GetValue(path));
            await run(document, parsed.GetValue(readers) ?? [], key);
        });
        command.Add(readers);
        command.Add(path);
        return command;
    }

    private static async Task ListAsync(ConfigDocument document)
    {
        var readers = await document.Reader.ReadReadersAsync(document.Cancellation);
        if (readers.Count == 0)
        {
            await document.SayAsync($"{document.Name} has no readers.");
            return;
        }

        var table = Printing.Table("reader", "fingerprint");
        foreach (var reader in readers)
        {
            table.AddTexts(reader.Name, reader.Fingerprint);
        }

        Printing.Console(document.Output).Write(table);
    }

    private static async Task AddAsync(ConfigDocument document, string[] files, PrivateKey? key)
    {
        var given = files.Select(SecretReader.Load).ToList();
        var (release, changed) = await document.Publisher.ChangeAsync(
            draft =>
            {
                // A script can run the command again.
                var all = draft.Readers.UnionBy(given, reader => (reader.Name, reader.Fingerprint)).ToList();
                if (all.Count > draft.Readers.Count)
                {
                    draft.SetReaders(all, key);
                }
            },
            rollout: null,
            $"readers added: {string.Join(", ", given.Select(reader => reader.Name))}",
            document.Cancellation);
        await document.SayReadersAsync($"Readers of {document.Name}:", changed.Readers);
        if (release is { } number)
        {
            await document.ReportAsync(number);
        }
    }

    private static async Task RemoveAsync(ConfigDocument document, string[] given, PrivateKey? key)
    {
        var names = given.Select(SecretReader.NameOf).ToList();
        var (release, changed) = await document.Publisher.ChangeAsync(
            draft =>
            {
                foreach (var name in names.Except(draft.Readers.Select(reader => reader.Name), StringComparer.Ordinal))
                {
                    throw new PublishException(
                        $"{document.Name} has no reader {PlainText.Name(name)}; see "
                        + $"`sampan config readers list {document.Name}`.");
                }

                // This rule proves that the private key of a remaining reader still exists.
                List<SecretReader> remaining = [.. draft.Readers.Where(reader => !names.Contains(reader.Name))];
                SecretReader? own = draft.Readers.Except(remaining).FirstOrDefault(
                    reader => string.Equals(reader.Fingerprint, key?.Fingerprint, StringComparison.Ordinal));
                if (draft.Secrets.Count > 0 && remaining.Count > 0 && own is not null)
                {
                    throw new PublishException($"To remove {own.Name}, use the private key of a reader that remains.");
                }

                draft.SetReaders(remaining, key);
            },
            rollout: null,
            $"readers removed: {string.Join(", ", names)}",
            document.Cancellation);
        await document.SayReadersAsync($"Readers of {document.Name}:", changed.Readers);
        if (release is { } number)
        {
            await document.SayAsync("A removed key can still decrypt earlier releases, so change these secrets:");
            foreach (var secret in changed.Secrets)
            {
                await document.SayAsync($"  {secret.Name}");
            }

            await document.ReportAsync(number);
        }
    }
}
