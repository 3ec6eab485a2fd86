using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;

namespace Sampan;

/// <summary>
/// One run of the function of <c>KeyValueStore.TransactAsync</c>. It collects the function's writes, which take effect
/// together after the function has returned, and only if no key that it has read has changed. Any thread can use it.
/// </summary>
public sealed class KeyTransaction
{
    private readonly KeyValueStore _store;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly OrderedDictionary<Bytes, KeyValue?> _reads = [];
    private readonly OrderedDictionary<Bytes, List<WriteOperation>> _writes = [];
    private int _reading;
    private bool _hasEnded;

    internal KeyTransaction(KeyValueStore store, CancellationToken cancellation) =>
        (_store, Cancellation) = (store, cancellation);

    /// <summary>Canceled when the caller cancels the transaction, or when its time limit ends.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>
    /// Returns a key with its value; null if it is absent. It includes the earlier writes of this transaction, after
    /// which the revision is 0, and the expiry time is not known.
    /// </summary>
    public async ValueTask<KeyValue?> GetAsync(Bytes key)
    {
        lock (_gate)
        {
            RequireOpen();
            if (_reads.TryGetValue(key, out var known) || (_writes.TryGetValue(key, out var own) && Replaces(own[0])))
            {
                return WithWrites(key, known);
            }

            _reading++;
        }

        try
        {
            var found = await _store.GetAsync(key, ReadConsistency.Linearizable, Cancellation).ConfigureAwait(false);
            lock (_gate)
            {
                RequireOpen();
                _reads.TryAdd(key.ToArray(), found);
                return WithWrites(key, _reads[key]);
            }
        }
        finally
        {
            lock (_gate)
            {
                _reading--;
            }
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

    /// <summary>Adds an operation without a condition, such as an append or a put with a time to live.</summary>
    public void Write(KeyWrite operation)
    {
        var write = operation.Operation;
        Limits.Check([write]);
        if (write.Condition != ConditionKind.None || write.ReturnsPrevious || write.Kind == OperationKind.Check)
        {
            throw new ArgumentException(
                $"The operation on \"{new Bytes(write.Key)}\" checks or returns its key. In a transaction, read the "
                + "key with GetAsync instead.",
                nameof(operation));
        }

        // The function may reuse its bytes before it returns.
        write = write with { Key = write.Key.ToArray(), Operand = write.Operand.ToArray() };
        lock (_gate)
        {
            RequireOpen();
            if ((Replaces(write) && !write.KeepsExpiry) || !_writes.TryGetValue(write.Key, out var own))
            {
                _writes[write.Key] = own = [];
            }

            own.Add(write);
        }
    }

    /// <summary>
    /// Ends it, and returns the write that checks its reads. The checks come first, so that no other failure rests on
    /// inconsistent reads.
    /// </summary>
    internal WriteOperation[] End(bool hasWrites)
    {
        lock (_gate)
        {
            _hasEnded = true;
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
                if (hasWrites && _writes.TryGetValue(key, out var own) && Replaces(own[0]))
                {
                    operation = own[0];
                    own.RemoveAt(0);
                }

                all.Add(operation.IfRevision(found?.Revision ?? 0));
            }

            return [.. all, .. hasWrites ? _writes.Values.SelectMany(own => own) : []];
        }
    }

    /// <summary>Throws if the function is running. Its other writes would take effect once for each run.</summary>
    internal void RefuseOtherWrite()
    {
        lock (_gate)
        {
            if (!_hasEnded)
            {
                throw new InvalidOperationException(
                    "The function of a transaction can run several times, so it cannot write through the store or "
                    + "another transaction. Use its own transaction, or write before or after it.");
            }
        }
    }

    private static bool Replaces(in WriteOperation write) => write.Kind is OperationKind.Put or OperationKind.Delete;

    private KeyValue? WithWrites(Bytes key, KeyValue? found)
    {
        foreach (var write in _writes.GetValueOrDefault(key) ?? [])
        {
            var stored = found is null ? default : new StoredValue(Revision: 1, found.Value.Memory);
            var value = OperationEffects.ValueAfter(write, stored) ?? throw Limits.RefuseNumber(key);
            found = write.Kind == OperationKind.Delete ? null : new KeyValue(key, value, Revision: 0);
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
