using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv watch</c>: follows a key or a prefix.</summary>
internal static class WatchCommand
{
    /// <summary>Creates the command.</summary>
    public static ExplainedCommand Create(ConnectionOptions connection)
    {
        var key = KeyArguments.Key();
        var isPrefix = new Option<bool>("--prefix") { Description = "Watches all keys that begin with KEY." };
        var command = new ExplainedCommand(
            "watch",
            "Shows a key or a prefix, and then its changes, until you press Ctrl+C.",
            """
            The fields of a line are separated by tabs. "put KEY VALUE" shows a key, and
            "delete KEY" an absent key. After "scan FROM TO", the next lines list all keys of
            this range again. If a key changes quickly, some of its values are skipped.

            Examples:
              sampan kv watch user/1
              sampan kv watch user/ --prefix
            """)
        {
            key, isPrefix,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var lines = parsed.GetValue(isPrefix)
                ? store.WatchPrefixAsync(parsed.GetValue(key), cancellation)
                    .SelectMany(changes => LinesOf(changes, store, cancellation))
                : store.WatchAsync(parsed.GetValue(key), cancellation)
                    .Select(found => found is null ? LineOfAbsent(parsed.GetValue(key)) : LineOf(found));
            await foreach (var line in lines)
            {
                await parsed.InvocationConfiguration.Output.WriteLineAsync(line);
                await parsed.InvocationConfiguration.Output.FlushAsync(cancellation);
            }

            return 0;
        }));
        return command;
    }

    private static IAsyncEnumerable<string> LinesOf(
        KeyChanges changes, KeyValueStore store, CancellationToken cancellation)
    {
        if (!changes.NeedsScan)
        {
            return changes.Written.Select(LineOf).Concat(changes.Deleted.Select(LineOfAbsent)).ToAsyncEnumerable();
        }

        // The watch reports what the pages miss, so the scan needs no snapshot.
        return store.ScanAsync(changes.From, changes.To, ReadConsistency.PageByPage, cancellation)
            .Select(LineOf)
            .Prepend($"scan\t{KeyLine.OfKey(changes.From)}\t{KeyLine.OfKey(changes.To)}");
    }

    private static string LineOf(KeyValue found) => $"put\t{KeyLine.Of(found)}";

    private static string LineOfAbsent(Bytes key) => $"delete\t{KeyLine.OfKey(key)}";
}
