using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>
/// The numbers of the locks that keep messages in order. Instances of all releases must choose the same numbers. Each
/// list is sorted, so that two transactions with the same keys do not deadlock.
/// </summary>
internal sealed class KeyLocks
{
    /// <summary>How many locks the keys share in a database that has no lock for each key.</summary>
    public const int BucketCount = 1024;

    /// <summary>Computes the locks of the messages that have a key.</summary>
    public KeyLocks(IEnumerable<OutboxEntry> messages)
    {
        var ordered = messages.Where(one => one.Key is not null).ToList();
        Keys = [.. ordered.Select(one => HashOf($"{one.Topic}/{one.Key}")).Distinct().Order()];
        Buckets = [.. Keys.Select(hash => (hash >>> 48) % BucketCount).Distinct().Order()];
        Topics = [.. ordered.Select(one => one.Topic).Distinct(StringComparer.Ordinal).Select(HashOf).Order()];
    }

    /// <summary>One number for each key.</summary>
    public IReadOnlyList<long> Keys { get; }

    /// <summary>The shared locks of the keys, from 0 to 1,023.</summary>
    public IReadOnlyList<long> Buckets { get; }

    /// <summary>One number for each topic.</summary>
    public IReadOnlyList<long> Topics { get; }

    private static long HashOf(string text) =>
        BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
