using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Routing;

/// <summary>
/// Keeps a write that was canceled or has timed out from overwriting a later write of the same client. The later write
/// first settles the earlier writes of its keys. Writes of other keys do not wait. Any thread.
/// </summary>
internal sealed class UnsettledWrites
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<Bytes, List<UnsettledWrite>> _keys = [];
    private readonly List<(KeyRange Keys, UnsettledWrite Write)> _ranges = [];

    /// <summary>Adds a write with its way to settle it. Returns null if it changes no key.</summary>
    public UnsettledWrite? Add(IEnumerable<WriteOperation> operations, Func<Task> settle)
    {
        var changes = operations.Where(static operation => ChangesKeys(operation)).ToList();
        if (changes.Count == 0)
        {
            return null;
        }

        // The caller may reuse its bytes.
        Bytes[] keys = [.. changes.Where(one => !one.HasRange).Select(one => new Bytes(one.Key.ToArray())).Distinct()];
        var write = new UnsettledWrite(async self =>
        {
            await settle().ConfigureAwait(false);
            Remove(self, keys);
        });
        lock (_gate)
        {
            _ranges.AddRange(changes.Where(one => one.HasRange).Select(one => (one.Keys.Copy(), write)));
            foreach (var key in keys)
            {
                _keys.TryAdd(key, []);
                _keys[key].Add(write);
            }
        }

        return write;
    }

    /// <summary>Adds a canceled write that continues in a task.</summary>
    public void Follow(IEnumerable<WriteOperation> operations, Task running) => _ = Add(
        operations,
        async () => await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing))?.SettleAsync();

    /// <summary>Settles the earlier writes that could overwrite this one.</summary>
    public Task SettleAsync(WriteOperation[] next, CancellationToken cancellation) =>
        Find(next) is { Count: > 0 } earlier ? SettleAsync(earlier, next, cancellation) : Task.CompletedTask;

    private static bool ChangesKeys(in WriteOperation operation) => operation.IsChange && !operation.IsSend;

    private async Task SettleAsync(List<UnsettledWrite> earlier, WriteOperation[] next, CancellationToken cancellation)
    {
        await UnsettledWrite.SettleAllAsync(earlier, cancellation).ConfigureAwait(false);

        // A task that has timed out meanwhile leaves a command without an answer. Such a command leaves nothing.
        await UnsettledWrite.SettleAllAsync(Find(next) ?? [], cancellation).ConfigureAwait(false);
    }

    // Returns null if no write of any key is unsettled.
    private List<UnsettledWrite>? Find(WriteOperation[] next)
    {
        lock (_gate)
        {
            if (_keys.Count == 0 && _ranges.Count == 0)
            {
                return null;
            }

            return [.. next.Where(static operation => ChangesKeys(operation)).SelectMany(FindEarlier).Distinct()];
        }
    }

    // The caller holds the lock.
    private IEnumerable<UnsettledWrite> FindEarlier(WriteOperation next)
    {
        var ofRanges = _ranges.Where(range => range.Keys.Overlaps(next.Keys)).Select(range => range.Write);
        if (next.HasRange)
        {
            return ofRanges.Concat(_keys.Where(key => next.Keys.Contains(key.Key.Span)).SelectMany(key => key.Value));
        }

        return _keys.TryGetValue(next.Key, out var ofKey) ? ofRanges.Concat(ofKey) : ofRanges;
    }

    private void Remove(UnsettledWrite write, Bytes[] keys)
    {
        lock (_gate)
        {
            _ranges.RemoveAll(range => range.Write == write);
            foreach (var key in keys)
            {
                var writes = _keys[key];
                writes.Remove(write);
                if (writes.Count == 0)
                {
                    _keys.Remove(key);
                }
            }
        }
    }
}
