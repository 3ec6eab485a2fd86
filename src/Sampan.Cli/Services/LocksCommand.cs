using System.CommandLine;
using System.Text.Json;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;

namespace Sampan.Cli.Services;

/// <summary><c>sampan locks</c>: shows who holds the locks of services, and who waits for them.</summary>
internal static class LocksCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var command = new ExplainedCommand(
            "locks",
            "Shows who holds locks, and who waits for them.",
            """
            It lists the locks that are held now, including those of leader services. The
            token is the holder's fencing token. Works with any etcd v3 server.

            Example:
              sampan locks
            """);
        connection.AddTo(command);
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var prefix = $"{cluster.Connection.Root}/locks/";
                var keys = await cluster.Connection.ReadAsync(EtcdRange.Prefix(prefix), cancellation);
                await ShowAsync(parsed.InvocationConfiguration.Output, prefix, keys);
                return 0;
            }));
        return command;
    }

    // As in etcd's lock protocol, the oldest key below a name holds the lock.
    private static async Task ShowAsync(TextWriter output, string prefix, EtcdKeys keys)
    {
        var locks = keys.All.Values.Where(key => key.Key.IndexOf('/', prefix.Length) > prefix.Length)
            .OrderBy(key => key.CreateRevision)
            .GroupBy(key => key.Key[prefix.Length..].Split('/')[0], StringComparer.Ordinal)
            .OrderBy(queue => queue.Key, StringComparer.Ordinal).ToList();
        if (locks.Count == 0)
        {
            await Running.WriteLineAsync(output, "No lock is held.");
            return;
        }

        var table = Printing.Table("lock", "holder", "token", "waiting");
        foreach (var queue in locks)
        {
            table.AddTexts(
                Uri.UnescapeDataString(queue.Key),
                OwnerOf(queue.First()),
                $"{queue.First().CreateRevision}",
                string.Join(", ", queue.Skip(1).CountBy(OwnerOf, StringComparer.Ordinal)
                    .Select(owner => owner.Value > 1 ? $"{owner.Key} ({owner.Value} times)" : owner.Key)));
        }

        Printing.Console(output).Write(table);
    }

    // Other clients, such as etcdctl, write no value.
    private static string OwnerOf(EtcdKeyValue key) =>
        (key.Value.IsEmpty ? null : RecordReader.ReadDocument(key, () =>
        {
            var owner = JsonElement.Parse(key.Value.Span);
            return $"{owner.GetProperty("host").GetString()} process {owner.GetProperty("process").GetInt32()}";
        })) ?? $"lease {key.Lease:x}";
}
