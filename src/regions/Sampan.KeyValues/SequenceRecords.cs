using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>Records which keys are sequences, so that the deletion of a range keeps them. Any thread.</summary>
/// <remarks>
/// The number stays at the key that the caller names, where all clients share it. A second number below the reserved
/// prefix would make each call a write across regions.
/// </remarks>
internal sealed class SequenceRecords(KeyValueStore store)
{
    private const int KnownMax = 10_000;

    // Guards the sequences that this client has recorded.
    private readonly Lock _gate = new();
    private readonly HashSet<Bytes> _known = [];

    /// <summary>Whether a sequence can have this value.</summary>
    public static bool IsNumber(Bytes value) => OperationEffects.NumberIn(new StoredValue(1, value.Memory)) is not null;

    /// <summary>Records a sequence. If it is new, an earlier record may have been deleted with it.</summary>
    public async ValueTask EnsureAsync(Bytes sequence, bool isNew, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (!isNew && _known.Contains(sequence))
            {
                return;
            }
        }

        try
        {
            await store.PutAsync(RecordOf(sequence), default(Bytes), cancellation).ConfigureAwait(false);
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.AccessDenied)
        {
            // A member of version 0.4 does not know that a record has the permissions of its sequence.
            return;
        }

        lock (_gate)
        {
            if (_known.Count == KnownMax)
            {
                _known.Clear();
            }

            _known.Add(sequence.ToArray());
        }
    }

    /// <summary>Returns those of some keys that are recorded as sequences.</summary>
    public async Task<HashSet<Bytes>> FindAsync(IEnumerable<Bytes> keys, CancellationToken cancellation)
    {
        var recorded = new HashSet<Bytes>();
        foreach (var part in keys.Chunk(RegionLimits.KeysMax))
        {
            var answers = await Task.WhenAll(part.Select(key => ExistsAsync(key, cancellation))).ConfigureAwait(false);
            recorded.UnionWith(part.Where((_, position) => answers[position]));
        }

        return recorded;
    }

    // Sequences with the longest keys share a record.
    private static Bytes RecordOf(Bytes sequence)
    {
        var record = SequenceKeys.RecordOf(sequence.Span);
        return record[..Math.Min(record.Length, RegionLimits.KeyBytesMax)];
    }

    private async Task<bool> ExistsAsync(Bytes sequence, CancellationToken cancellation)
    {
        try
        {
            return await store.ReadKeyAsync(RecordOf(sequence), ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false) is not null;
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.AccessDenied)
        {
            // See EnsureAsync.
            return false;
        }
    }
}
