using Sampan.MultiRaft.Abstractions;
using Sampan.Ranges;
using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>
/// One run of the function of <c>KeyValueStore.TransactAsync</c>. It collects the function's writes, which take effect
/// together after the function has returned, and only if nothing that it has read has changed. Any thread can use it.
/// </summary>
public sealed partial class KeyTransaction
{
    private readonly KeyValueStore _store;

    // Guards the fields below. It is taken before the lock of an outer transaction.
    private readonly Lock _gate = new();
    private readonly OrderedDictionary<Bytes, KeyValue?> _reads = [];
    private readonly OrderedDictionary<Bytes, List<(WriteOperation Write, int Order)>> _writes = [];
    private readonly List<ScannedRange> _scans = [];
    private readonly List<WriteOperation> _messages = [];

    // The transaction whose function has begun this one, and so depends on its reads.
    private KeyTransaction? _outer;
    private int _written;
    private HashSet<Bytes>? _scannedKeys;
    private int _reading;
    private bool _hasEnded;

    internal KeyTransaction(KeyValueStore store, CancellationToken cancellation) =>
        (_store, _outer, Cancellation) = (store, store.Running, cancellation);

    /// <summary>Canceled when the caller cancels the transaction, or when its time limit ends.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>Names the topics of messages; null for the scope of the client.</summary>
    internal Base.NameScope? Scope { get; set; }

    /// <summary>Whether the function is still running.</summary>
    internal bool IsRunning
    {
        get
        {
            lock (_gate)
            {
                return !_hasEnded;
            }
        }
    }

    /// <summary>
    /// Returns a key with its value; null if it is absent. It includes the earlier writes of this transaction, after
    /// which the revision is 0, and the expiry time is not known.
    /// </summary>
    public async ValueTask<KeyValue?> GetAsync(Bytes key)
    {
        lock (_gate)
        {
            RequireOpen();
            if (_reads.TryGetValue(key, out var known)
                || (_writes.TryGetValue(key, out var own) && Replaces(own[0].Write)))
            {
                return WithWrites(key, known);
            }
        }

        var found = await ReadAsync(() => JoinAsync(key, Cancellation)).ConfigureAwait(false);
        lock (_gate)
        {
            RequireOpen();
            return WithWrites(key, found);
        }
    }

    /// <summary>Reads several keys at the same time, and returns them in the order of the call.</summary>
    public async Task<IReadOnlyList<KeyValue?>> GetAsync(IReadOnlyList<Bytes> keys) =>
        await Task.WhenAll(keys.Select(key => GetAsync(key).AsTask())).ConfigureAwait(false);

    /// <inheritdoc cref="KeyWrite.Put"/>
    public void Put(Bytes key, Bytes value) => Write(KeyWrite.Put(key, value));

    /// <inheritdoc cref="KeyWrite.Delete"/>
    public void Delete(Bytes key) => Write(KeyWrite.Delete(key));

    /// <summary>Adds to a number. This causes no conflict, unless the transaction also reads the key.</summary>
    public void Add(Bytes key, long number) => Write(KeyWrite.Add(key, number));

    /// <inheritdoc cref="KeyWrite.Send(string, Bytes?, Bytes)"/>
    public void Send(string topic, Bytes? key, Bytes value) => Write(KeyWrite.Send(topic, key, value));

    /// <summary>
    /// Adds any operation. Its condition is checked at the commit, and causes no conflict. If the condition does not
    /// hold, nothing is written, and the transaction throws a <see cref="KeyConditionException"/>.
    /// </summary>
    public void Write(KeyWrite operation)
    {
        var write = operation.OperationIn(Scope ?? _store.Scope);
        Limits.Check([write]);
        if (write.ReturnsPrevious)
        {
            throw new ArgumentException(
                $"The operation on \"{new Bytes(write.Key)}\" returns its previous value. In a transaction, "
                + "read the key with GetAsync instead.",
                nameof(operation));
        }

        // The function may reuse its bytes before it returns.
        write = write with { Key = write.Key.ToArray(), Operand = write.Operand.ToArray() };
        write = write.Condition == ConditionKind.Value ? write.IfValue(write.Value.ToArray()) : write;
        lock (_gate)
        {
            RequireOpen();
            if (write.IsSend)
            {
                _messages.Add(write);
                return;
            }

            if (!_writes.TryGetValue(write.Key, out var own)
                || (Replaces(write) && !write.KeepsExpiry && own.TrueForAll(one => IsUnconditional(one.Write))))
            {
                _writes[write.Key] = own = [];
            }

            own.Add((write, _written++));
        }
    }

    /// <summary>
    /// Executes a get that the function has sent to the store. A task that outlasts the function reads the current
    /// value.
    /// </summary>
    internal async ValueTask<KeyValue?> GetForStoreAsync(Bytes key, CancellationToken cancellation) =>
        ShowWrites(key, await JoinAsync(key, cancellation).ConfigureAwait(false));

    /// <summary>
    /// Ends it, and returns its write and the number of its reads. The operations that check the reads come first, so
    /// that no other failure rests on inconsistent reads.
    /// </summary>
    internal (WriteOperation[] Writes, int Reads) End(bool hasWrites)
    {
        lock (_gate)
        {
            (_hasEnded, _outer) = (true, null);
            if (hasWrites && _reading > 0)
            {
                throw new InvalidOperationException(
                    "The function of the transaction returned while it was still reading, so nothing was written. "
                    + "Await each call that uses the transaction.");
            }

            var all = new List<WriteOperation>();
            foreach (var (key, found) in _reads)
            {
                // An operation that cannot fail carries the condition, so the key counts once toward the limit.
                var operation = WriteOperation.Check(key.Memory);
                if (hasWrites && _writes.TryGetValue(key, out var own) && Replaces(own[0].Write))
                {
                    operation = own[0].Write;
                    own.RemoveAt(0);
                }

                all.Add(operation.IfRevision(found?.Revision ?? 0));
            }

            var rest = _writes.Values.SelectMany(own => own).OrderBy(one => one.Order).Select(one => one.Write);
            return ([.. all, .. hasWrites ? rest.Concat(_messages) : []], all.Count);
        }
    }

    private static bool Replaces(in WriteOperation write) =>
        write.Kind is OperationKind.Put or OperationKind.Delete && IsUnconditional(write);

    private static bool IsUnconditional(WriteOperation write) => write.Condition == ConditionKind.None;

    // Counts a read while it runs, so that a function that does not await it cannot commit.
    private async ValueTask<TResult> ReadAsync<TResult>(Func<ValueTask<TResult>> read)
    {
        lock (_gate)
        {
            RequireOpen();
            _reading++;
        }

        try
        {
            return await read().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _reading--;
            }
        }
    }

    // Reads the committed value of a key, and protects that read.
    private async ValueTask<KeyValue?> JoinAsync(Bytes key, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (!_hasEnded && _reads.TryGetValue(key, out var known))
            {
                return known;
            }
        }

        return Protect(
            key, await _store.ReadKeyAsync(key, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false));
    }

    // Returns what the function sees of a committed key through the store, or through an inner transaction.
    private KeyValue? ShowWrites(Bytes key, KeyValue? found)
    {
        lock (_gate)
        {
            return _hasEnded ? found : WithWrites(key, found);
        }
    }

    private KeyValue? Protect(Bytes key, KeyValue? found)
    {
        KeyTransaction? outer;
        KeyValue? first;
        lock (_gate)
        {
            (outer, first) = (_outer, _hasEnded || _reads.TryAdd(key.ToArray(), found) ? found : _reads[key]);
        }

        outer?.Protect(key, first);
        return first;
    }

    private KeyValue? WithWrites(Bytes key, KeyValue? found)
    {
        found = _outer is null ? found : _outer.ShowWrites(key, found);
        var own = _writes.GetValueOrDefault(key) ?? [];
        foreach (var (write, _) in own.Where(one => one.Write.Kind != OperationKind.Check))
        {
            found = OwnChanges.ValueAfter(write, found?.Value) is { } value ? new(key, value, Revision: 0) : null;
        }

        return found;
    }

    private void RequireOpen()
    {
        if (_hasEnded)
        {
            throw new InvalidOperationException(
                "The transaction has ended. Use it only within its function, and await all its reads there.");
        }
    }
}
