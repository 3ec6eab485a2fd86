using Sampan.Base;

namespace Sampan.Linearizability.Models;

/// <summary>
/// Checks a store whose answers contain revisions, as those of etcd. The revisions define the order of all answered
/// operations. So this order is first compared with real time, in O(n log n). After that, a search is needed only for
/// the positions of unanswered changes.
/// </summary>
internal static class RevisionedKvChecker
{
    /// <summary>
    /// Checks a history of single-key operations. The store is one object, so contradictions between different keys are
    /// found too. Threads and limits are as in <see cref="LinearizabilityChecker"/>.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">A limit is not positive.</exception>
    public static CheckResult Check(
        History<RevisionedInput, RevisionedOutput> history,
        RevisionedRules rules = default,
        CheckOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(history);
        options ??= new CheckOptions();
        options.Validate();
        var ordered = history.Where(operation => operation.IsAnswered).ToArray();
        Array.Sort(ordered, ByRevision);
        var contradiction = FirstContradiction(ordered, history.Operations) ?? FirstForeignRevision(ordered);
        if (contradiction is null && !rules.MayHaveGaps)
        {
            contradiction = FirstGap(ordered, history.Operations, rules.InitialRevision);
        }

        if (contradiction is not null)
        {
            return new CheckResult(CheckOutcome.NotLinearizable, [contradiction]);
        }

        var model = new RevisionedKvModel(rules.InitialRevision);
        return LinearizabilityChecker.Check(model, ToSequential(history, ordered), options);
    }

    // By revision: first the change, then the operations that saw it, in the order of their invocations.
    private static int ByRevision(
        Operation<RevisionedInput, RevisionedOutput> left,
        Operation<RevisionedInput, RevisionedOutput> right)
    {
        var byRevision = left.Output.Revision.CompareTo(right.Output.Revision);
        if (byRevision != 0)
        {
            return byRevision;
        }

        var byKind = RevisionedKvModel.IsChange(right).CompareTo(RevisionedKvModel.IsChange(left));
        return byKind != 0 ? byKind : left.InvokePosition.CompareTo(right.InvokePosition);
    }

    private static PartitionVerdict? FirstContradiction(
        Operation<RevisionedInput, RevisionedOutput>[] ordered,
        ReadOnlySpan<Operation<RevisionedInput, RevisionedOutput>> all)
    {
        for (var i = 1; i < ordered.Length; i++)
        {
            var (before, after) = (ordered[i - 1], ordered[i]);
            if (RevisionedKvModel.IsChange(after) && before.Output.Revision == after.Output.Revision)
            {
                return Contradiction(after, $"{before.Id} created the same revision");
            }
        }

        var byReturn = ordered.ToArray();
        Array.Sort(byReturn, (left, right) => left.ReturnPosition.CompareTo(right.ReturnPosition));
        var returned = 0;
        Operation<RevisionedInput, RevisionedOutput>? latest = null;
        foreach (ref readonly var operation in all)
        {
            while (returned < byReturn.Length && byReturn[returned].ReturnPosition < operation.InvokePosition)
            {
                var isLater = latest is null || byReturn[returned].Output.Revision > latest.Value.Output.Revision;
                latest = isLater ? byReturn[returned] : latest;
                returned++;
            }

            if (operation.IsAnswered && latest is { } done)
            {
                var leastAllowed = done.Output.Revision + (RevisionedKvModel.IsChange(operation) ? 1 : 0);
                if (operation.Output.Revision < leastAllowed)
                {
                    return Contradiction(operation, $"{done.Id} returned revision {done.Output.Revision} before it");
                }
            }

        }

        return null;
    }

    // Finds a revision that belongs to the change of another key. A search of a single key would not notice it.
    private static PartitionVerdict? FirstForeignRevision(Operation<RevisionedInput, RevisionedOutput>[] ordered)
    {
        var keys = new Dictionary<long, string>();
        foreach (ref readonly var operation in ordered.AsSpan())
        {
            var revision = RevisionedKvModel.IsChange(operation)
                ? operation.Output.Revision
                : operation.Output.ModRevision;
            if (revision > operation.Output.Revision)
            {
                return Contradiction(operation, "the key's mod revision is higher than the store's revision");
            }

            if (revision > 0 && !keys.TryAdd(revision, operation.Input.Key)
                && !string.Equals(keys[revision], operation.Input.Key, StringComparison.Ordinal))
            {
                return Contradiction(operation, $"revision {revision} belongs to key {keys[revision]}");
            }
        }

        return null;
    }

    // A revision without an answered change must belong to an unanswered one. That was invoked before any operation
    // that saw this or a later revision returned. These deadlines rise with the revisions, so it is enough to count: up
    // to each missing revision, there must be as many unanswered changes as missing revisions.
    private static PartitionVerdict? FirstGap(
        Operation<RevisionedInput, RevisionedOutput>[] ordered,
        ReadOnlySpan<Operation<RevisionedInput, RevisionedOutput>> all,
        long initialRevision)
    {
        var unanswered = new List<long>();
        foreach (ref readonly var operation in all)
        {
            if (operation.Outcome == OperationOutcome.Unknown && operation.Input.Action != RevisionedAction.Get)
            {
                unanswered.Add(operation.InvokePosition);
            }
        }

        // For each position in the order, the operation that returned first among those at or after it.
        var witnesses = new int[ordered.Length];
        for (var i = ordered.Length - 1; i >= 0; i--)
        {
            var isFirst = i + 1 == ordered.Length
                || ordered[i].ReturnPosition < ordered[witnesses[i + 1]].ReturnPosition;
            witnesses[i] = isFirst ? i : witnesses[i + 1];
        }

        var (revision, missing, available) = (initialRevision, 0L, 0);
        for (var i = 0; i < ordered.Length; i++)
        {
            var isChange = RevisionedKvModel.IsChange(ordered[i]);
            missing += Math.Max(0, ordered[i].Output.Revision - revision - (isChange ? 1 : 0));
            revision = Math.Max(revision, ordered[i].Output.Revision);
            ref readonly var witness = ref ordered[witnesses[i]];
            while (available < unanswered.Count && unanswered[available] < witness.ReturnPosition)
            {
                available++;
            }

            if (missing > available)
            {
                return Contradiction(
                    witness,
                    $"{missing} revisions up to {revision} have no change, {available} unanswered ones exist");
            }
        }

        return null;
    }

    private static PartitionVerdict Contradiction(
        in Operation<RevisionedInput, RevisionedOutput> operation,
        string reason) => new(operation.Input.Key)
        {
            Outcome = CheckOutcome.NotLinearizable,
            Unplaced = operation.Id,
            States = [$"{operation.Input} -> {operation.Output}: {reason}"],
        };

    // The same history, but the answered operations do not overlap and follow the order of their revisions. An
    // unanswered operation can take effect before any of them that had not returned when it was invoked, and later.
    private static List<Operation<RevisionedInput, RevisionedOutput>> ToSequential(
        History<RevisionedInput, RevisionedOutput> history,
        Operation<RevisionedInput, RevisionedOutput>[] ordered)
    {
        // The last position in the order among the operations that returned so far.
        var byReturn = Enumerable.Range(0, ordered.Length).ToArray();
        Array.Sort(byReturn, (left, right) => ordered[left].ReturnPosition.CompareTo(ordered[right].ReturnPosition));
        var unanswered = new List<(int After, Operation<RevisionedInput, RevisionedOutput> Operation)>();
        var (returned, latest) = (0, -1);
        foreach (ref readonly var operation in history.Operations)
        {
            for (; returned < byReturn.Length
                && ordered[byReturn[returned]].ReturnPosition < operation.InvokePosition; returned++)
            {
                latest = Math.Max(latest, byReturn[returned]);
            }

            if (operation.Outcome == OperationOutcome.Unknown)
            {
                unanswered.Add((latest, operation));
            }
        }

        var sequential = new List<Operation<RevisionedInput, RevisionedOutput>>(history.Count);
        var position = 0L;
        var next = 0;
        for (var i = -1; i < ordered.Length; i++)
        {
            if (i >= 0)
            {
                sequential.Add(ordered[i] with { InvokePosition = position++, ReturnPosition = position++ });
            }

            for (; next < unanswered.Count && unanswered[next].After == i; next++)
            {
                sequential.Add(unanswered[next].Operation with { InvokePosition = position++ });
            }
        }

        Invariant.Holds(next == unanswered.Count);
        return sequential;
    }
}
