using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Connections;
using Sampan.Documents;
using Sampan.Protocol.Etcd;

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
                var states = await ReadStatesAsync(cluster.Connection, cancellation);
                var instances = await ReadInstancesAsync(cluster.Connection, cancellation);
                var names = new SortedSet<string>(
                    states.Keys.Concat(instances.SelectMany(instance => instance.Releases.Keys)),
                    StringComparer.Ordinal);
                if (names.Count == 0)
                {
                    await Running.WriteLineAsync(
                        output, "There are no documents yet. `sampan config set orders Price=12` creates one.");
                    return 0;
                }

                var table = Printing.Table("document", "main release", "rollout", "instances", "rejected by");
                foreach (var name in names)
                {
                    var state = states.GetValueOrDefault(name) ?? new DocumentState();
                    table.AddTexts(
                        name,
                        state.Release == 0 ? "(none)" : Text(state.Release),
                        state.Rollout is { } rollout ? $"{rollout.Release} for {rollout}" : string.Empty,
                        Text(instances.Count(instance => instance.Releases.ContainsKey(name))),
                        Text(instances.Count(instance => instance.Rejected.ContainsKey(name))));
                }

                Printing.Console(output).Write(table);
                return 0;
            }));
        return command;
    }

    // A document has up to 100 releases of up to 1 MiB. Its state is the first of its keys, so only that is read.
    private static async Task<Dictionary<string, DocumentState>> ReadStatesAsync(
        EtcdConnection connection, CancellationToken cancellation)
    {
        var keys = new ConfigurationKeys(connection.Root);
        var prefix = keys.Documents();
        var states = new Dictionary<string, DocumentState>(StringComparer.Ordinal);
        var all = EtcdRange.Prefix(prefix);
        var request = new RangeRequest { Key = all.Begin, RangeEnd = all.End, Limit = 1 };
        while (true)
        {
            var response = await connection.CallAsync(EtcdMethods.Range, request, connection.Limits, cancellation);
            if (response.Kvs.Count == 0)
            {
                return states;
            }

            var read = response.Kvs[0];
            var first = new EtcdKeyValue(read, connection.Warnings);
            var path = first.Key[prefix.Length..].Split('/');
            var current = KeyNames.Encode(keys.Current(path[0]));
            if (read.Key == current && RecordReader.Read(first, DocumentJson.Readable.DocumentState) is { } state)
            {
                states.Add(path[0], state);
            }

            // A key of another client can come before the state, and must not hide the document.
            request.Key = path.Length == 1 ? ByteString.CopyFrom([.. read.Key.Span, 0])
                : read.Key.Span.SequenceCompareTo(current.Span) < 0 ? current
                : EtcdRange.Prefix($"{prefix}{path[0]}/").End;
        }
    }

    private static async Task<List<InstanceRecord>> ReadInstancesAsync(
        EtcdConnection connection, CancellationToken cancellation)
    {
        var range = EtcdRange.Prefix(new ConfigurationKeys(connection.Root).Applied());
        var found = await connection.ReadAsync(range, cancellation);
        return
        [
            .. found.All.Values.Select(record => RecordReader.Read(record, DocumentJson.Readable.InstanceRecord))
                .OfType<InstanceRecord>(),
        ];
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
