using System.CommandLine;
using System.CommandLine.Parsing;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Secrets;

namespace Sampan.Cli.Config;

/// <summary><c>sampan config set</c> and <c>import</c>: publish a release.</summary>
internal sealed class ConfigSetCommand
{
    private const int PercentMax = 100;
    private const string AnyLabel = "*";

    private const string NoArgument = "--secret takes only a name, such as Db:Password, because other users can see "
        + "arguments; type the value when asked, or pass it on standard input.";

    private readonly Option<int?> _percent = new("--percent")
    {
        Description = "Rolls the release out to this percentage of the instances, from 1 to 100.",
        HelpName = "number",
        CustomParser = parsed => Numbers.Parse<int>(parsed, "--percent", (1, PercentMax)),
    };

    private readonly Option<string[]> _labels = new("--label")
    {
        Description = "Rolls the release out to the instances with this label, such as version=1.5.0.",
        HelpName = "name=value",
        CustomParser = parsed => parsed.Tokens is [{ Value: AnyLabel }] ? [AnyLabel] : Pairs(parsed, "a label"),
    };

    private readonly Option<string?> _note = new("--note")
    {
        Description = "The reason for the change, which `history` shows.",
        HelpName = "text",
    };

    private ConfigSetCommand()
    {
    }

    /// <summary>Creates the command <c>set</c>.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var document = ConfigCommand.Document();
        var secret = new Option<string?>("--secret")
        {
            Description = "Encrypts a value for the document's readers. Asks for the value, or reads standard input.",
            HelpName = "name",
            CustomParser = SecretName,
        };
        var settings = new Argument<string[]>("NAME=VALUE")
        {
            Description = "The new values. Separate section names with colons.",
            Arity = ArgumentArity.ZeroOrMore,
            CustomParser = parsed => Pairs(parsed, "NAME=VALUE", mayBeSecret: parsed.GetResult(secret) is not null),
        };
        var removed = new Option<string[]>("--unset") { Description = "Removes a value.", HelpName = "name" };
        var command = new ExplainedCommand(
            "set",
            "Changes values for all instances, or for the instances of a rollout.",
            """
            To change which instances take part in a running rollout, pass --percent or
            --label without any values. The option that you omit keeps its value, and
            --label '*' removes the labels.

            Examples:
              sampan config set orders Payments:Timeout=00:00:05 --note "bank is slow"
              sampan config set orders Beta=true --label version=1.5.0
              sampan config set orders --percent 50
              sampan config set orders --secret Db:Password
            """)
        {
            document, settings, secret, removed,
        };
        var publishing = new ConfigSetCommand();
        publishing.AddTo(command);
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            document,
            found => publishing.SetAsync(
                found,
                parsed,
                parsed.GetValue(settings) ?? [],
                parsed.GetValue(removed) ?? [],
                parsed.GetValue(secret)),
            cancellation));
        return command;
    }

    /// <summary>Creates the command <c>import</c>.</summary>
    public static Command CreateImport(ConnectionOptions connection)
    {
        var document = ConfigCommand.Document();
        var file = new Argument<string>("FILE") { Description = "A JSON file like appsettings.json." };
        var isForced = new Option<bool>("--force")
        {
            Description = "Also replaces values that have changed since the file was exported.",
        };
        var key = ConfigCommand.PrivateKey("Moves the secrets that have another name or position in the file.");
        var command = new ExplainedCommand(
            "import",
            "Replaces all values with the values of a JSON file.",
            """
            The file can contain comments and trailing commas. Values that are not in the
            file are removed, except secrets. Run `sampan config diff` to see what changed.
            A file from `sampan config get` is refused if it would undo a later change.

            Example:
              sampan config import orders appsettings.json
            """)
        {
            document, file, isForced, key,
        };
        var publishing = new ConfigSetCommand();
        publishing.AddTo(command);
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            document,
            found => publishing.ImportAsync(
                found, parsed, parsed.GetRequiredValue(file), parsed.GetValue(isForced), parsed.GetValue(key)),
            cancellation));
        return command;
    }

    private static string SecretName(ArgumentResult parsed)
    {
        var name = parsed.Tokens[0].Value.Trim();
        if (name.Contains('=', StringComparison.Ordinal) || name.Split(':').Any(string.IsNullOrWhiteSpace))
        {
            parsed.AddError(NoArgument);
        }

        return name;
    }

    // Checks texts like a=b. The first equals sign ends the name.
    private static string[] Pairs(ArgumentResult parsed, string argument, bool mayBeSecret = false)
    {
        foreach (var token in parsed.Tokens)
        {
            var name = token.Value.Split('=')[0];
            if (name.Length == token.Value.Length || name.Split(':').Any(string.IsNullOrWhiteSpace))
            {
                parsed.AddError(mayBeSecret
                    ? NoArgument
                    : $"'{token.Value}' is not {argument}; write a name, an equals sign and a value.");
            }
        }

        return [.. parsed.Tokens.Select(token => token.Value)];
    }

    // In "a = b", the spaces are not part of the value. In "a= ", the value is a space.
    private static KeyValuePair<string, string> Split(string pair)
    {
        var parts = pair.Split('=', 2);
        return new KeyValuePair<string, string>(
            parts[0].Trim(), char.IsWhiteSpace(parts[0][^1]) ? parts[1].TrimStart() : parts[1]);
    }

    // Fails before the user types a value that cannot be stored.
    private static async Task<string> AskAsync(ConfigDocument document, string name)
    {
        if ((await document.Reader.ReadReadersAsync(document.Cancellation)).Count == 0)
        {
            throw DocumentDraft.NoReaders(document.Name);
        }

        await SecretRisks.ConfirmReadersAsync(document.Connection, document.Error, document.Cancellation);
        return await SecretInput.ReadAsync(document, name);
    }

    private void AddTo(Command command)
    {
        command.Add(_percent);
        command.Add(_labels);
        command.Add(_note);
    }

    private async Task ImportAsync(
        ConfigDocument document, ParseResult parsed, string path, bool isForced, string? keyPath)
    {
        var text = ConfigFile.Read(path);
        text.Values.Remove(ExportOrigin.Member, out var origin);
        using var key = await document.LoadKeyAsync(keyPath);
        var replacement = new DocumentReplacement(document.Name, text) { KeepsOmittedSecrets = true, Key = key };
        var exported = isForced || origin is null ? null : await ExportOrigin.FindAsync(document, origin);
        await PublishAsync(document, parsed, secret: null, draft =>
        {
            var current = SettingNames.Sort(draft.Values);
            replacement.ApplyTo(draft);
            draft.Import = origin;
            if (exported is not null)
            {
                ExportOrigin.Check(document.Name, exported.Values, current, draft.Values);
            }
        });
    }

    private async Task SetAsync(
        ConfigDocument document, ParseResult parsed, string[] settings, string[] removed, string? secret)
    {
        var names = settings.Select(setting => Split(setting).Key).ToList();
        if (secret is not null)
        {
            names.Add(names.Concat(removed).Contains(secret, StringComparer.OrdinalIgnoreCase)
                ? throw new PublishException($"{secret} is given twice; name it only after --secret.")
                : secret);
        }

        foreach (var name in names.Where(name => name.Contains("__", StringComparison.Ordinal)))
        {
            await document.SayAsync(
                $"{name} is not in a section: only environment variables replace __ with a colon. You probably mean "
                + $"{name.Replace("__", ":", StringComparison.Ordinal)}.");
        }

        if (names.Count + removed.Length > 0)
        {
            await PublishAsync(document, parsed, secret, draft =>
            {
                foreach (var setting in settings.Select(Split))
                {
                    draft.Values[setting.Key] = setting.Value;
                }

                foreach (var name in removed.Where(name => !draft.Values.Remove(name)))
                {
                    throw new PublishException($"{document.Name} has no value {name}.");
                }
            });
            return;
        }

        if (!StatesRollout(parsed))
        {
            throw new PublishException("Nothing to change: write a value, as in "
                + $"`sampan config set {document.Name} Payments:Timeout=00:00:05`.");
        }

        var rollout = await document.Publisher.ChangeRolloutAsync(
            running => WithStated(running, parsed), document.Cancellation);
        await document.SayAsync($"Release {rollout.Release} of {document.Name} is for {rollout}.");
    }

    private async Task PublishAsync(
        ConfigDocument document, ParseResult parsed, string? secret, Action<DocumentDraft> change)
    {
        var rollout = StatesRollout(parsed) ? WithStated(new Rollout(), parsed) : null;
        var plain = secret is null ? string.Empty : await AskAsync(document, secret);
        string? before = null;
        var (release, changed) = await document.Publisher.ChangeAsync(
            draft =>
            {
                change(draft);
                if (secret is not null)
                {
                    before = draft.Values.GetValueOrDefault(secret);
                    draft.SetSecret(secret, plain);
                }
            },
            rollout,
            parsed.GetValue(_note),
            document.Cancellation);
        if (secret is not null)
        {
            await document.SayReadersAsync($"{secret} is encrypted for", changed.Readers);
        }

        if (before is { Length: > 0 } && !SecretValue.IsSecret(before))
        {
            await document.WarnAsync(
                $"Earlier releases and backups have the previous value of {secret} as plain text.");
        }

        await document.WarnOfRemovedReadersAsync(changed.Exposed);
        if (release is { } number && rollout is null)
        {
            await document.ReportAsync(number);
            return;
        }

        await document.SayAsync(
            release is null ? $"{document.Name} already has these values."
            : $"Release {release} of {document.Name} is for {rollout}. See `sampan config status {document.Name}`.");
    }

    private bool StatesRollout(ParseResult parsed) =>
        parsed.GetValue(_percent) is not null || parsed.GetValue(_labels) is [_, ..];

    // An omitted option keeps its value. Otherwise, a new percentage would also reach instances without the label.
    private Rollout WithStated(Rollout before, ParseResult parsed)
    {
        var rollout = before with { Percent = parsed.GetValue(_percent) ?? before.Percent };
        if (parsed.GetValue(_labels) is [_, ..] labels)
        {
            rollout = rollout with { Labels = new(StringComparer.Ordinal) };
            foreach (var (name, value) in labels.Where(label => label is not AnyLabel).Select(Split))
            {
                rollout.Labels[name] = value;
            }
        }

        return rollout;
    }
}
