using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv scan</c>: lists keys.</summary>
internal static class ScanCommand
{
    /// <summary>Creates the command.</summary>
    public static ExplainedCommand Create(ConnectionOptions connection)
    {
        var prefix = KeyArguments.Prefix();
        var from = KeyArguments.Key("--from", "The start of the range, which is included.");
        var to = KeyArguments.Key("--to", "The end of the range, which is excluded.");
        var limit = Numbers.Option(
            "--limit", "The maximum number of keys. With 0, there is no limit.", 0, (0, int.MaxValue));
        var isKeysOnly = new Option<bool>("--keys-only") { Description = "Prints only the keys." };
        var hasExpiry = new Option<bool>("--with-expiry")
        {
            Description = "Prints a line with the expiry time before each key that expires, which `import` reads.",
        };
        var local = new LocalOption();
        var pages = new PageByPageOption();
        var command = new ExplainedCommand(
            "scan",
            "Lists keys and values in key order.",
            """
            Each line has a key, a tab and a value. If --limit cuts the list short, the
            command prints how to continue. With PREFIX, --from and --to narrow the range.

            Examples:
              sampan kv scan user/
              sampan kv scan --from order/5 --to order/6 --limit 100 --keys-only
            """)
        {
            prefix, from, to, limit, isKeysOnly, hasExpiry, local, pages,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var (start, end) = Narrow(parsed.GetValue(prefix), parsed.GetValue(from), parsed.GetValue(to));
            var consistency = pages.Of(parsed, local);

            // One more key shows whether the limit cuts the list short.
            var wanted = parsed.GetValue(limit) is > 0 and < int.MaxValue and var most ? most + 1 : int.MaxValue;
            var keys = parsed.GetValue(isKeysOnly) && !parsed.GetValue(hasExpiry)
                ? store.ScanKeysAsync(start, end, consistency, cancellation).Take(wanted)
                    .Select(key => new KeyValue(key, "", 0))
                : store.ScanAsync(start, end, consistency, cancellation).Take(wanted);
            await WriteAsync(
                keys, parsed.GetValue(limit), parsed.GetValue(isKeysOnly), parsed.GetValue(hasExpiry),
                parsed.InvocationConfiguration);
            return 0;
        }));
        return command;
    }

    // An empty end stands for all keys that follow.
    private static (Bytes Start, Bytes End) Narrow(Bytes prefix, Bytes from, Bytes to)
    {
        var end = KeyEnds.Of(prefix);
        return (
            from.Span.SequenceCompareTo(prefix.Span) > 0 ? from : prefix,
            end.IsEmpty || (!to.IsEmpty && to.Span.SequenceCompareTo(end.Span) < 0) ? to : end);
    }

    private static async Task WriteAsync(
        IAsyncEnumerable<KeyValue> keys, int limit, bool isKeysOnly, bool hasExpiry, InvocationConfiguration console)
    {
        var written = 0;
        await foreach (var found in keys)
        {
            if (limit > 0 && written == limit)
            {
                await console.Error.WriteLineAsync(
                    $"More keys follow; continue with --from {Shell.Current.Quote(KeyLine.Of(found.Key))}.");
                return;
            }

            if (hasExpiry && found.ExpiresAt is { } end)
            {
                await console.Output.WriteLineAsync(ExportFile.ExpiryLineOf(end));
            }

            await console.Output.WriteLineAsync(isKeysOnly ? KeyLine.OfKey(found.Key) : KeyLine.Of(found));
            written++;
        }
    }
}
