using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>
/// The records below <c>ROOT/kms/</c> at one revision: <c>readers/NAME</c>, <c>keys/ID</c>, and <c>current</c>, whose
/// value is an ID. Wrong records are skipped with a warning. Immutable.
/// </summary>
internal sealed class KmsRecords
{
    private readonly string _prefix;
    private readonly EtcdKeys _stored;

    /// <summary>Interprets the keys of <see cref="RangeOf"/>.</summary>
    public KmsRecords(EtcdConnection connection, EtcdKeys stored)
    {
        (_prefix, _stored) = (RangeOf(connection).Text, stored);
        var (readerPrefix, keyPrefix) = (PathOfReader(string.Empty), PathOfKey(string.Empty));
        var readers = new List<SecretReader>();
        var keys = new SortedDictionary<string, string>(StringComparer.Ordinal);

        // In the order of creation, so that a copy cannot displace a reader.
        foreach (var record in stored.All.Values.OrderBy(record => record.CreateRevision))
        {
            if (record.Key.StartsWith(readerPrefix, StringComparison.Ordinal))
            {
                AddReader(readers, record, readerPrefix);
            }
            else if (record.Key.StartsWith(keyPrefix, StringComparison.Ordinal)
                && record.Key[keyPrefix.Length..] is var id && KmsKey.IsId(id))
            {
                keys.Add(id, record.Text);
            }
            else if (!string.Equals(record.Key, PathOfCurrent, StringComparison.Ordinal))
            {
                RecordReader.Skip(record, "its name has an unknown form");
            }
            else if (KmsKey.IsId(record.Text))
            {
                CurrentId = record.Text;
            }
            else
            {
                RecordReader.Skip(record, "its value is not the ID of a key");
            }
        }

        Readers = [.. readers.OrderBy(reader => reader.Name, StringComparer.Ordinal)];
        Keys = keys;
    }

    /// <summary>The readers, sorted by name.</summary>
    public IReadOnlyList<SecretReader> Readers { get; }

    /// <summary>The encrypted keys by their IDs. Only a reader can tell whether one is damaged.</summary>
    public IReadOnlyDictionary<string, string> Keys { get; }

    /// <summary>The key for new secrets; null if its record is missing or wrong.</summary>
    public string? CurrentId { get; }

    /// <summary>The etcd key that names the current key.</summary>
    public string PathOfCurrent => $"{_prefix}current";

    /// <summary>Returns the range with all records.</summary>
    public static EtcdRange RangeOf(EtcdConnection connection) => EtcdRange.Prefix($"{connection.Root}/kms/");

    /// <summary>Reads the records with a linearizable read.</summary>
    public static async Task<KmsRecords> ReadAsync(EtcdConnection connection, CancellationToken cancellation) =>
        new(connection, await connection.ReadAsync(RangeOf(connection), cancellation).ConfigureAwait(false));

    /// <summary>Lists the names of readers for a message.</summary>
    public static string NamesOf(IEnumerable<SecretReader> readers) =>
        string.Join(", ", readers.Select(reader => reader.Name));

    /// <summary>Returns the etcd key of a reader.</summary>
    public string PathOfReader(string name) => $"{_prefix}readers/{name}";

    /// <summary>Returns the etcd key of an encrypted key.</summary>
    public string PathOfKey(string id) => $"{_prefix}keys/{id}";

    /// <summary>Returns the revision that a transaction requires of an etcd key; 0 if the key is absent.</summary>
    public long RevisionOf(string path) => _stored.Find(path)?.ModRevision ?? 0;

    /// <summary>Counts the keys that name a reader as a recipient.</summary>
    public int CountKeysOf(SecretReader reader) =>
        Keys.Values.Count(json => Jwe.FingerprintsOf(json).Contains(reader.Fingerprint, StringComparer.Ordinal));

    /// <summary>Returns the reader that a private key belongs to, or null.</summary>
    public SecretReader? FindReader(PrivateKey key) =>
        Readers.FirstOrDefault(reader => string.Equals(reader.Fingerprint, key.Fingerprint, StringComparison.Ordinal));

    /// <summary>Like <see cref="FindReader"/>, but throws a <see cref="SecretException"/> if there is none.</summary>
    public SecretReader RequireReader(PrivateKey key) => RequireCreated().FindReader(key) ?? throw new SecretException(
        $"The private key belongs to none of the readers ({NamesOf(Readers)}); use a reader's key, or add this one "
        + "with `sampan kms readers add`.");

    /// <summary>Returns these records, or throws a <see cref="SecretException"/> if there are no readers.</summary>
    public KmsRecords RequireCreated() => Readers.Count > 0 ? this : throw new SecretException(
        "This cluster has no key for Kubernetes yet; run `sampan kms create NODE.pub recovery.pub` first.");

    private static void AddReader(List<SecretReader> readers, EtcdKeyValue record, string prefix)
    {
        if (SecretReader.Read(record, prefix) is not { } reader)
        {
            return;
        }

        if (readers.Count == SecretLimits.ReadersMax
            || readers.Exists(other => string.Equals(other.Fingerprint, reader.Fingerprint, StringComparison.Ordinal)))
        {
            RecordReader.Skip(record, "it repeats another reader's key, or exceeds the limit of readers");
            return;
        }

        readers.Add(reader);
    }
}
