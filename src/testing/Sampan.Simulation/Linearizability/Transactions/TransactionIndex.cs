using System.Runtime.InteropServices;

namespace Sampan.Linearizability.Transactions;

/// <summary>All appends: a number for each key, and the transaction that appended each element of a key.</summary>
internal sealed class TransactionIndex
{
    private readonly Dictionary<string, int> _keyNumbers = new(StringComparer.Ordinal);
    private readonly List<string> _keys = [];
    private readonly Dictionary<(int Key, long Value), WriteRecord> _writes = [];

    /// <summary>Collects all writes of a history.</summary>
    /// <param name="operations">The transactions.</param>
    /// <exception cref="ArgumentException">Two writes of one key have the same value.</exception>
    public TransactionIndex(ReadOnlySpan<Operation<Transaction, Transaction>> operations)
    {
        var lastOfKey = new Dictionary<int, long>();
        for (var i = 0; i < operations.Length; i++)
        {
            lastOfKey.Clear();
            foreach (var step in operations[i].Input.Steps)
            {
                var key = NumberOf(step.Key);
                if (step.Value is not { } value)
                {
                    continue;
                }

                if (!_writes.TryAdd((key, value), new WriteRecord(i, operations[i].Outcome, IsLast: true)))
                {
                    throw new ArgumentException($"two writes of {value} to {step.Key}", nameof(operations));
                }

                if (lastOfKey.TryGetValue(key, out var before))
                {
                    CollectionsMarshal.GetValueRefOrNullRef(_writes, (key, before)) =
                        new WriteRecord(i, operations[i].Outcome, IsLast: false);
                }

                lastOfKey[key] = value;
            }
        }
    }

    public int KeyCount => _keys.Count;

    public string NameOf(int key) => _keys[key];

    public bool TryGetWrite(int key, long value, out WriteRecord write) => _writes.TryGetValue((key, value), out write);

    /// <summary>The number of a key. A key without writes gets a new one.</summary>
    public int NumberOf(string key)
    {
        ref var number = ref CollectionsMarshal.GetValueRefOrAddDefault(_keyNumbers, key, out var exists);
        if (!exists)
        {
            number = _keys.Count;
            _keys.Add(key);
        }

        return number;
    }
}
