namespace Sampan;

/// <summary>Takes numbers from a sequence, and skips those that a lost cluster may have given out.</summary>
/// <remarks>
/// A restore cannot raise sequences: they look like other numbers, and the newest ones are not in the backup. But it
/// raises all revisions to the time in microseconds. So a caller accepts a number only if it is at most a second behind
/// such a revision. No restore is faster than that, and no sequence gives out a million numbers a second for long.
/// </remarks>
internal static class Sequences
{
    // A time in the year 2001. Writes alone never reach this revision.
    private const ulong ClockRevisionMin = 1_000_000_000_000_000;
    private const long LagMax = 1_000_000;

    /// <summary>Reserves numbers, and returns the first one.</summary>
    public static async ValueTask<long> NextAsync(
        KeyValueStore store, Bytes key, int count, CancellationToken cancellation)
    {
        while (true)
        {
            var added = await store.WriteAsync([KeyWrite.Add(key, count).ReturnPrevious()], cancellation)
                .ConfigureAwait(false);
            var (first, least) = (NumberOf(added.Previous[0]) + 1, (long)added.Revision);
            if (added.Revision < ClockRevisionMin || first >= least - LagMax || !store.Usage.MayRaiseSequence())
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

    private static long NumberOf(KeyValue? found) => found is null ? 0 : Limits.ParseNumber(found.Value);
}
