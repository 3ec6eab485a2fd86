using Google.Protobuf;
using Sampan.Connections;
using Sampan.Protocol.Etcd;

namespace Sampan.Kubernetes.Kms;

/// <summary>Counts the stored secrets of Kubernetes by their protection. It needs no private key.</summary>
internal sealed class SecretCounts
{
    // A secret can have 1 MiB.
    private const int PageKeysMax = 100;

    /// <summary>The secrets that this plug-in protects, by the IDs of their keys.</summary>
    public SortedDictionary<string, int> ByKey { get; } = new(StringComparer.Ordinal);

    /// <summary>The secrets that another provider has encrypted, or that are damaged.</summary>
    public int Foreign { get; private set; }

    /// <summary>The secrets that are not encrypted.</summary>
    public int Plain { get; private set; }

    /// <summary>All secrets.</summary>
    public int Total => ByKey.Values.Sum() + Foreign + Plain;

    private static ReadOnlySpan<byte> KmsPrefix => "k8s:enc:kms:v2:"u8;

    /// <summary>Counts the values below a prefix. Only one page is in memory at a time.</summary>
    public static async Task<SecretCounts> ReadAsync(
        EtcdConnection connection, string prefix, CancellationToken cancellation)
    {
        var (counts, range) = (new SecretCounts(), EtcdRange.Prefix(prefix));
        var request = new RangeRequest { Key = range.Begin, RangeEnd = range.End, Limit = PageKeysMax };
        while (true)
        {
            var page = await connection.CallAsync(EtcdMethods.Range, request, connection.Limits, cancellation)
                .ConfigureAwait(false);
            foreach (var secret in page.Kvs)
            {
                counts.Add(secret.Value.Span);
            }

            if (!page.More)
            {
                return counts;
            }

            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
        }
    }

    private void Add(ReadOnlySpan<byte> value)
    {
        if (!value.StartsWith("k8s:enc:"u8))
        {
            Plain++;
        }
        else if (value.StartsWith(KmsPrefix) && KeyIdOf(value[KmsPrefix.Length..]) is { } id)
        {
            ByKey[id] = ByKey.GetValueOrDefault(id) + 1;
        }
        else
        {
            Foreign++;
        }
    }

    // The value begins with the provider's name, which the administrator chooses, and a colon.
    private static string? KeyIdOf(ReadOnlySpan<byte> value)
    {
        try
        {
            var stored = EncryptedObject.Parser.ParseFrom(value[(value.IndexOf((byte)':') + 1)..]);
            return stored.Annotations.ContainsKey(KmsService.KeyAnnotation) && KmsKey.IsId(stored.KeyId)
                ? stored.KeyId
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
