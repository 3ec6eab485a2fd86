using System.CommandLine;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Regions;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Storage.Backups;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv export</c>: writes a <see cref="KeyFile"/>.</summary>
internal static class ExportCommand
{
    private const int BufferLength = 256 << 10;

    /// <summary>Creates the command.</summary>
    public static ExplainedCommand Create(ConnectionOptions connection)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "The file to write, or - for standard output. A file is replaced only by a complete one.",
        };
        var prefix = KeyArguments.Key("--prefix", "Exports only the keys with this prefix, and their rules.");
        var command = new ExplainedCommand(
            "export",
            "Exports keys, values and placement rules to a text file.",
            """
            Each line has a key, a tab and the value, in key order. Lines without a tab hold
            the placement rules, the highest revision and the number of keys.

            The export is not a consistent snapshot: a key that changes during the export
            has either its old or its new value. For a backup, use `sampan backup save`.

            Examples:
              sampan kv export keys.txt
              sampan kv export - --prefix user/
            """)
        {
            file, prefix,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var console = parsed.InvocationConfiguration;
            var path = Path.GetFullPath(parsed.GetValue(file) ?? string.Empty);
            var keys = parsed.GetValue(prefix);
            var rules = await ReadRulesAsync(client, keys, console.Error, cancellation);
            var progress = new KeyProgress(console.Error, total: 0, new BootTimeProvider());
            var lines = ListLinesAsync(client.KeyValues(), keys, rules, progress, cancellation);
            if (parsed.GetValue(file) is "-")
            {
                await foreach (var line in lines)
                {
                    await console.Output.WriteLineAsync(line);
                }

                return 0;
            }

            await progress.ShowAsync(SaveAsync(path, lines, cancellation));
            await console.Output.WriteLineAsync($"Saved {path}: {progress}.");
            return 0;
        }));
        return command;
    }

    private static async Task<PlacementRule[]> ReadRulesAsync(
        SampanClient client, Bytes prefix, TextWriter warnings, CancellationToken cancellation)
    {
        try
        {
            var all = await PlacementAccess.GroupOf(client).ReadAsync(new ListRules(), cancellation);
            return [.. all.Where(rule => prefix.Span.StartsWith(rule.Prefix) || rule.Prefix.StartsWith(prefix.Span))];
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.AccessDenied)
        {
            // If the user may not read the keys either, only that is reported.
            await client.KeyValues().ScanAsync(prefix, cancellation: cancellation)
                .AnyAsync(cancellation);
            await warnings.WriteLineAsync("The rules are not saved: reading them needs the role root.");
            return [];
        }
    }

    private static async IAsyncEnumerable<string> ListLinesAsync(
        KeyValueStore store,
        Bytes prefix,
        PlacementRule[] rules,
        KeyProgress progress,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var inherits = rules.Any(rule => rule.Inherited != RuleValues.None);
        yield return inherits ? KeyFile.InheritanceFormatLine : KeyFile.FirstLine;
        foreach (var rule in rules)
        {
            yield return KeyFile.RuleStart + RuleLine.Of(rule);
        }

        var hasExpiring = false;
        await foreach (var found in store.ScanAsync(prefix, cancellation: cancellation))
        {
            if (found.ExpiresAt is { } end)
            {
                if (!hasExpiring)
                {
                    hasExpiring = true;
                    yield return KeyFile.ExpiryFormatLine;
                }

                yield return KeyFile.ExpiryLineOf(end);
            }

            yield return KeyLine.Of(found);
            progress.Add();
        }

        var revision = await store.Revisions.ReadHighestAsync(cancellation);
        yield return KeyFile.RevisionStart + revision.ToString(CultureInfo.InvariantCulture);
        yield return KeyFile.LastLineOf(progress.Keys);
    }

    // As with other backups, only its owner can read the file, and it gets its name when it is complete and durable.
    private static async Task SaveAsync(string path, IAsyncEnumerable<string> lines, CancellationToken cancellation)
    {
        using var file = new NewBackup(new OsFileSystem(), path);
        var text = new StringBuilder();
        await foreach (var line in lines.WithCancellation(cancellation))
        {
            if (text.Append(line).Append('\n').Length >= BufferLength)
            {
                Write();
            }
        }

        Write();
        file.Complete(check: _ => { });

        void Write()
        {
            file.Write(Encoding.UTF8.GetBytes(text.ToString()));
            text.Clear();
        }
    }
}
