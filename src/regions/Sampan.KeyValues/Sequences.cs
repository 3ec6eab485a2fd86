using Sampan.Model;
using Sampan.Routing;

namespace Sampan;

/// <summary>Takes numbers from sequences, and skips those that a lost cluster may have given out. Any thread.</summary>
/// <remarks>
/// A restore cannot raise sequences: they look like other numbers, and the newest ones are not in the backup. But it
/// raises all revisions to the time in microseconds. So a caller accepts a number only if it is at most a second behind
/// such a revision. No restore is faster than that, and no sequence gives out a million numbers a second for long. An
/// import raises the revisions too, but first stores the revision that counts for sequences.
/// </remarks>
internal sealed class Sequences(KeyValueStore store, IRegionDirectory directory)
{
    private const long LagMax = 1_000_000;

    // An answer of the directory, which holds until a restore or a rescue raises the revisions again. Any answer will
    // do, so threads need no lock.
    private KnownFloor? _known;

    /// <summary>Reserves numbers, and returns the first one.</summary>
    public async ValueTask<long> NextAsync(Bytes key, int count, CancellationToken cancellation)
    {
        while (true)
        {
            var added = await store.WriteAsync([KeyWrite.Add(key, count).ReturnPrevious()], cancellation)
                .ConfigureAwait(false);
            await store.SequenceRecords.EnsureAsync(key, isNew: added.Previous[0] is null, cancellation)
                .ConfigureAwait(false);
            var first = NumberOf(added.Previous[0]) + 1;
            var least = (long)added.Revision;
            if (MayRepeat(first, least))
            {
                least = Math.Min(least, await ReadFloorAsync(least, cancellation).ConfigureAwait(false));
            }

            if (!MayRepeat(first, least))
            {
                return first;
            }

            // Concurrent additions of the difference would overshoot the clock, which the next restore relies on.
            for (var (last, revision) = (first - 1 + count, added.Revision); last < least - LagMax;)
            {
                var raise = KeyWrite.Add(key, least - Math.Max(last, 0)).IfRevision(revision).ReturnPrevious();
                var raised = await store.WriteAsync([raise], cancellation).ConfigureAwait(false);
                (last, revision) = raised is { Succeeded: false, Previous: [{ } other] }
                    ? (NumberOf(other), other.Revision)
                    : (least, revision);
            }
        }
    }

    private static bool MayRepeat(long number, long revision) =>
        revision >= ClockNumbers.RevisionMin && number < revision - LagMax;

    private static long NumberOf(KeyValue? found) => found is null ? 0 : Limits.ParseNumber(found.Value);

    private async ValueTask<long> ReadFloorAsync(long revision, CancellationToken cancellation)
    {
        if (_known is not { } known || revision > known.Revision + LagMax)
        {
            var floor = await directory.ReadSequenceFloorAsync(cancellation).ConfigureAwait(false);
            _known = known = new KnownFloor(revision, long.CreateSaturating(floor ?? ulong.MaxValue));
        }

        return known.Floor;
    }

    private sealed record KnownFloor(long Revision, long Floor);
}
