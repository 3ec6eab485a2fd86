using Google.Protobuf;
using Sampan.Connections;
using Sampan.Documents;
using Sampan.Protocol.Etcd;

namespace Sampan.Operations.Documents;

/// <summary>A document that has a release, or that an instance uses.</summary>
/// <param name="Name">Its name.</param>
/// <param name="State">Its releases in use.</param>
/// <param name="Instances">The number of instances that use it.</param>
/// <param name="Rejections">The number of instances that reject a release.</param>
internal sealed record DocumentSummary(string Name, DocumentState State, int Instances, int Rejections)
{
    /// <summary>Returns all documents, by name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<List<DocumentSummary>> ReadAsync(EtcdConnection connection, CancellationToken cancellation)
    {
        var states = await ReadStatesAsync(connection, cancellation);
        var instances = await ReadInstancesAsync(connection, cancellation);
        var used = instances.SelectMany(one => one.Releases.Keys).ToLookup(name => name, StringComparer.Ordinal);
        var rejected = instances.SelectMany(one => one.Rejected.Keys).ToLookup(name => name, StringComparer.Ordinal);
        return
        [
            .. states.Keys.Union(used.Select(same => same.Key), StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .Select(name => new DocumentSummary(
                    name, states.GetValueOrDefault(name) ?? new(), used[name].Count(), rejected[name].Count())),
        ];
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
            var response = await connection.SendAsync(request, cancellation);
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

    private static async Task<List<ReleasesInUse>> ReadInstancesAsync(
        EtcdConnection connection, CancellationToken cancellation)
    {
        var range = EtcdRange.Prefix(new ConfigurationKeys(connection.Root).Applied());
        var found = await connection.ReadAsync(range, cancellation);
        return
        [
            .. found.All.Values.Select(record => RecordReader.Read(record, DocumentJson.Readable.ReleasesInUse))
                .OfType<ReleasesInUse>(),
        ];
    }
}
