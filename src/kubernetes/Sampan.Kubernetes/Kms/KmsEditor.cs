using Sampan.Registry;
using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>
/// Creates and rotates keys, and changes the readers. A refusal is a <see cref="SecretException"/>, and changes
/// nothing.
/// </summary>
/// <remarks>
/// Commands can run concurrently, and can be interrupted:
/// <list type="number">
/// <item>Each change of the readers writes <c>current</c>, and each transaction requires the revision of
/// <c>current</c> that the command has read. So a key is always written for the latest readers.</item>
/// <item>All keys together can exceed the limits of a transaction. So the readers change first, and
/// <see cref="ResealAsync"/> then updates the keys in batches. Concurrent calls work toward the same result, and a
/// later call completes an interrupted one.</item>
/// </list>
/// </remarks>
internal sealed class KmsEditor(EtcdConnection connection)
{
    // By default, a transaction can have 128 operations and 1.5 MiB. A key has at most 23 KiB.
    private const int BatchKeysMax = 32;

    /// <summary>Stores the first readers and the first key. Returns the key's ID.</summary>
    public async Task<string> CreateAsync(IReadOnlyList<SecretReader> readers, CancellationToken cancellation) =>
        (await ReplaceCurrentAsync(
            records => records.Readers.Count == 0 ? readers : throw new SecretException(
                $"This cluster already has a key for {KmsRecords.NamesOf(records.Readers)}; use `sampan kms rotate` "
                + "or `sampan kms readers add`."),
            cancellation).ConfigureAwait(false)).Id;

    /// <summary>Adds a key and makes it current.</summary>
    public Task<(string Id, IReadOnlyList<SecretReader> Readers)> RotateAsync(CancellationToken cancellation) =>
        ReplaceCurrentAsync(records => records.RequireCreated().Readers, cancellation);

    /// <summary>Adds the readers that do not exist yet. Call <see cref="ResealAsync"/> afterward.</summary>
    public async Task AddAsync(IReadOnlyList<SecretReader> added, PrivateKey key, CancellationToken cancellation)
    {
        while (true)
        {
            var records = await KmsRecords.ReadAsync(connection, cancellation).ConfigureAwait(false);
            records.RequireReader(key);
            var readers = records.Readers.UnionBy(added, reader => (reader.Name, reader.Fingerprint)).ToList();
            var current = records.CurrentId
                ?? throw new SecretException("The cluster has no current key; run `sampan kms rotate` first.");
            if (await TryChangeAsync(new(), records, readers, current, cancellation).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    /// <summary>
    /// Removes readers, and replaces the current key, which they know. Call <see cref="ResealAsync"/> afterward.
    /// </summary>
    public Task<(string Id, IReadOnlyList<SecretReader> Readers)> RemoveAsync(
        IReadOnlyList<string> names, PrivateKey key, CancellationToken cancellation) => ReplaceCurrentAsync(
        records =>
        {
            var own = records.RequireReader(key).Name;
            if (names.Except(records.Readers.Select(reader => reader.Name), StringComparer.Ordinal).FirstOrDefault()
                is { } unknown)
            {
                throw new SecretException(
                    $"There is no reader '{PlainText.Name(unknown)}'; the readers are "
                    + $"{KmsRecords.NamesOf(records.Readers)}.");
            }

            // This rule proves that the private key of a remaining reader still exists.
            return names.Contains(own, StringComparer.Ordinal)
                ? throw new SecretException($"To remove {own}, use the private key of a reader that remains.")
                : [.. records.Readers.ExceptBy(names, reader => reader.Name, StringComparer.Ordinal)];
        },
        cancellation);

    /// <summary>
    /// Encrypts each key for exactly the present readers. Returns the readers, and the IDs of the keys that were left
    /// unchanged because the private key cannot decrypt them.
    /// </summary>
    public async Task<(IReadOnlyList<SecretReader> Readers, IReadOnlyCollection<string> Skipped)> ResealAsync(
        PrivateKey key, CancellationToken cancellation)
    {
        while (true)
        {
            var records = await KmsRecords.ReadAsync(connection, cancellation).ConfigureAwait(false);
            var readers = records.RequireCreated().Readers;
            var wanted = readers.Select(reader => reader.Fingerprint).ToHashSet(StringComparer.Ordinal);
            var outdated = records.Keys.Where(pair => !wanted.SetEquals(Jwe.FingerprintsOf(pair.Value)))
                .Select(pair => (Id: pair.Key, Key: KmsKey.Open(pair.Key, pair.Value, key))).ToList();
            var batches = outdated.Select(pair => pair.Key).OfType<KmsKey>().Chunk(BatchKeysMax).ToList();
            if (batches.Count == 0)
            {
                return (readers, [.. outdated.Select(pair => pair.Id)]);
            }

            foreach (var batch in batches)
            {
                var change = new EtcdTransaction()
                    .Require(records.PathOfCurrent, records.RevisionOf(records.PathOfCurrent));
                foreach (var opened in batch)
                {
                    var path = records.PathOfKey(opened.Id);
                    change.Put(path, opened.SealFor(readers).Sealed, records.RevisionOf(path));
                }

                if (!(await connection.WriteAsync(change, cancellation).ConfigureAwait(false)).IsApplied)
                {
                    break;
                }
            }
        }
    }

    private async Task<(string Id, IReadOnlyList<SecretReader> Readers)> ReplaceCurrentAsync(
        Func<KmsRecords, IReadOnlyList<SecretReader>> chooseReaders, CancellationToken cancellation)
    {
        while (true)
        {
            var records = await KmsRecords.ReadAsync(connection, cancellation).ConfigureAwait(false);
            var readers = chooseReaders(records);
            var key = KmsKey.Create(readers);
            var change = new EtcdTransaction().Put(records.PathOfKey(key.Id), key.Sealed, revision: 0);
            if (await TryChangeAsync(change, records, readers, key.Id, cancellation).ConfigureAwait(false))
            {
                return (key.Id, readers);
            }
        }
    }

    // Adds the readers and the current key to a transaction, and runs it.
    private async Task<bool> TryChangeAsync(
        EtcdTransaction change,
        KmsRecords records,
        IReadOnlyList<SecretReader> readers,
        string currentId,
        CancellationToken cancellation)
    {
        SecretReader.Validate(readers);
        foreach (var reader in readers.Except(records.Readers))
        {
            if (!RegistryKeys.IsName(KmsPlugin.ServiceOf(reader.Name)))
            {
                throw new SecretException($"The reader's name {reader.Name} is too long; the limit is 59 characters.");
            }

            var path = records.PathOfReader(reader.Name);
            change.Put(path, reader.ToJson(), records.RevisionOf(path));
        }

        foreach (var path in records.Readers.Except(readers).Select(reader => records.PathOfReader(reader.Name)))
        {
            change.Delete(path, records.RevisionOf(path));
        }

        change.Put(records.PathOfCurrent, currentId, records.RevisionOf(records.PathOfCurrent));
        return (await connection.WriteAsync(change, cancellation).ConfigureAwait(false)).IsApplied;
    }
}
