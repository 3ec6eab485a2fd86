using System.CommandLine;
using System.Globalization;
using System.Text;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Regions;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Storage.Backups;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv export</c>: writes an <see cref="ExportFile"/>.</summary>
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

            The export shows one point in time, so it has all of each write or none of it.
            At its start, writes wait for a moment. For a backup, use `sampan backup save`.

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
            await using var parts = client.Group(RegionNumber.ToGroup(RegionNumber.First).Value)
                .ExportAsync(keys, cancellation).Select(KeyExport.Decode).GetAsyncEnumerator(cancellation);
            var revision = await FreezeAsync(parts);
            var lines = ListLinesAsync(ReadKeysAsync(parts), revision, rules, progress);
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
            await client.KeyValues().ScanAsync(prefix, ReadConsistency.PageByPage, cancellation).AnyAsync(cancellation);
            await warnings.WriteLineAsync(
                "The rules are not saved: reading them needs the role root.", CancellationToken.None);
            return [];
        }
    }

    // The member sends the first part, which has the highest revision, when it has frozen the keys.
    private static async Task<ulong> FreezeAsync(IAsyncEnumerator<ExportPart> parts)
    {
        try
        {
            return await parts.MoveNextAsync()
                ? parts.Current.Revision
                : throw new IOException("The member has sent no export.");
        }
        catch (RaftException failure) when (failure.Code != RaftErrorCode.AccessDenied)
        {
            var advice = failure.Code == RaftErrorCode.Busy
                ? "Try again later."
                : "To save the keys that are available, use `sampan kv scan --with-expiry --page-by-page`.";
            throw new IOException(
                $"The keys cannot be read at one point in time: {failure.Message.TrimEnd('.')}. {advice}", failure);
        }
    }

    private static async IAsyncEnumerable<KeyValue> ReadKeysAsync(IAsyncEnumerator<ExportPart> parts)
    {
        while (await parts.MoveNextAsync())
        {
            foreach (var found in parts.Current.Keys)
            {
                yield return found;
            }
        }
    }

    private static async IAsyncEnumerable<string> ListLinesAsync(
        IAsyncEnumerable<KeyValue> keys, ulong revision, PlacementRule[] rules, KeyProgress progress)
    {
        var inherits = rules.Any(rule => rule.Inherited != RuleValues.None);
        yield return inherits ? ExportFile.InheritanceFormatLine : ExportFile.FirstLine;
        foreach (var rule in rules)
        {
            yield return ExportFile.RuleStart + RuleLine.Of(rule);
        }

        var hasExpiring = false;
        await foreach (var found in keys)
        {
            if (found.ExpiresAt is { } end)
            {
                if (!hasExpiring)
                {
                    hasExpiring = true;
                    yield return ExportFile.ExpiryFormatLine;
                }

                yield return ExportFile.ExpiryLineOf(end);
            }

            yield return KeyLine.Of(found);
            progress.Add();
        }

        yield return ExportFile.RevisionStart + revision.ToString(CultureInfo.InvariantCulture);
        yield return ExportFile.LastLineOf(progress.Keys);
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
