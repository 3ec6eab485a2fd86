using System.Text;
using Sampan.Base;
using Sampan.Databases;
using Sampan.Json;
using Sampan.Machine;

namespace Sampan;

/// <summary>
/// A replicated state of ordered keys and values in RocksDB. Derive from it, and declare the class with
/// <c>AddGroup</c> or <c>AddGroups</c>. Keys are ordered by their bytes, and texts are UTF-8.
/// </summary>
/// <remarks>
/// Each command is atomic: a <see cref="CommandException"/> undoes it. Only commands and reads may use the state, and
/// they never run at the same time. Only a command can change it.
/// </remarks>
/// <param name="memoryBytes">The memory for the caches and buffers of one replica, 16 MiB or more.</param>
public abstract class RocksState(long memoryBytes = 64 * 1024 * 1024) : IAtomicState, IIndexedState, IColumnDigests
{
    // A text that UTF-8 cannot represent must not share the key of another text.
    private static readonly UTF8Encoding _text = new(false, throwOnInvalidBytes: true);

    private OpenKeys? _keys;

    private OpenKeys Keys => _keys ?? throw new InvalidOperationException(
        $"{GetType().Name} is not open. Use it only in a command, or in the function of a read.");

    /// <summary>Returns the value of a key; null if there is none.</summary>
    public byte[]? Get(ReadOnlySpan<byte> key) => Keys.Get(StoredKeys.OfData(key));

    /// <inheritdoc cref="Get(ReadOnlySpan{byte})"/>
    public string? Get(string key) => Get(_text.GetBytes(key)) is { } value ? _text.GetString(value) : null;

    /// <summary>Sets the value of a key.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        Keys.Set(StoredKeys.OfData(key), value.ToArray());

    /// <inheritdoc cref="Put(ReadOnlySpan{byte}, ReadOnlySpan{byte})"/>
    public void Put(string key, string value) => Put(_text.GetBytes(key), _text.GetBytes(value));

    /// <summary>Deletes a key, if it exists.</summary>
    public void Delete(ReadOnlySpan<byte> key) => Keys.Set(StoredKeys.OfData(key), value: null);

    /// <inheritdoc cref="Delete(ReadOnlySpan{byte})"/>
    public void Delete(string key) => Delete(_text.GetBytes(key));

    /// <summary>Deletes the keys from one key up to another, which stays. It takes time for each deleted key.</summary>
    public void DeleteRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        foreach (var (key, _) in Scan(start, end))
        {
            Delete(key);
        }
    }

    /// <summary>
    /// Returns the keys from one key up to another, which is left out, in ascending order. Changes during the
    /// enumeration do not affect it.
    /// </summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Scan(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) =>
        Scan(KeyRange.Between(StoredKeys.OfData(start), StoredKeys.OfData(end)));

    /// <summary>Returns the keys with a prefix in the same way.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> ScanPrefix(ReadOnlySpan<byte> prefix) =>
        Scan(KeyRange.Prefix(StoredKeys.OfData(prefix)));

    /// <inheritdoc cref="ScanPrefix(ReadOnlySpan{byte})"/>
    public IEnumerable<(string Key, string Value)> ScanPrefix(string prefix) =>
        ScanPrefix(_text.GetBytes(prefix)).Select(pair => (_text.GetString(pair.Key), _text.GetString(pair.Value)));

    /// <summary>Closes the database without a commit. The store calls it.</summary>
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc/>
    void IDurableState.Open(DurableStateContext context) => _keys = new OpenKeys(context.Directory, memoryBytes);

    /// <inheritdoc/>
    void IDurableState.Commit(IReadOnlyList<(long Key, byte[]? Value)> records) =>
        Keys.Commit(records.Select(record => (StoredKeys.OfRecord(record.Key), record.Value)));

    /// <inheritdoc/>
    Action<CancellationToken> IDurableState.BeginCheckpoint(string directory)
    {
        Keys.Storage.SaveCheckpoint(directory);
        return static _ => { };
    }

    /// <inheritdoc/>
    bool IDurableState.IsImmutable(string fileName) => fileName.EndsWith(".sst", StringComparison.Ordinal);

    /// <inheritdoc/>
    void IAtomicState.BeginCommand() => Keys.BeginCommand();

    /// <inheritdoc/>
    void IAtomicState.KeepCommand() => Keys.EndCommand(keeps: true);

    /// <inheritdoc/>
    void IAtomicState.UndoCommand() => Keys.EndCommand(keeps: false);

    /// <inheritdoc/>
    byte[]? IIndexedState.ReadRecord(long key) => Keys.Get(StoredKeys.OfRecord(key));

    /// <inheritdoc/>
    IEnumerable<(long Key, byte[] Value)> IDurableState.ReadRecords() =>
        Keys.Scan(StoredKeys.AllRecords).Select(pair => (StoredKeys.RecordOf(pair.Key), pair.Value));

    /// <inheritdoc/>
    StateDigest? IColumnDigests.TryDigest()
    {
        var sum = 0UL;
        var bytes = 0L;
        foreach (var (key, value) in Keys.Scan(StoredKeys.AllData))
        {
            sum += HashOf(key, value);
            bytes += key.Length + value.Length;
            if (bytes > IColumnDigests.SmallBytes)
            {
                return null;
            }
        }

        return DigestOf(sum);
    }

    /// <inheritdoc/>
    Func<CancellationToken, StateDigest> IColumnDigests.BeginDigest()
    {
        var frozen = Keys.Storage.Freeze();
        return cancellation =>
        {
            using (frozen)
            {
                using var all = frozen.ScanOnce(StoredKeys.AllData);
                var sum = 0UL;
                while (all.Next())
                {
                    cancellation.ThrowIfCancellationRequested();
                    sum += HashOf(all.Key.Span, all.Value.Span);
                }

                return DigestOf(sum);
            }
        };
    }

    /// <summary>Releases the resources of the state.</summary>
    protected virtual void Dispose(bool disposing)
    {
        _keys?.Dispose();
        _keys = null;
    }

    private static ulong HashOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        Hash64.Join(Hash64.Join(0, key), value);

    private static StateDigest DigestOf(ulong sum) => new([new("its keys", Hash64.Of("keys"), sum)]);

    private IEnumerable<(byte[] Key, byte[] Value)> Scan(KeyRange range) =>
        Keys.Scan(range).Select(pair => (StoredKeys.DataOf(pair.Key), pair.Value));
}
