using Sampan.Linearizability.Models;

namespace Sampan.Linearizability.Checks;

/// <summary>
/// Checks sets that only grow, where each element is added once: no element may be lost, appear without an addition, or
/// disappear. For sets that are too large for <see cref="SetModel"/>.
/// </summary>
internal static class SetCheck
{
    /// <summary>
    /// Checks only the last answered read. It must contain every element whose addition was answered, and only elements
    /// whose addition was attempted. Unknown if no read was answered.
    /// </summary>
    public static CheckReport CheckLastRead(History<SetInput, Elements> history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var report = new CheckReport();
        Operation<SetInput, Elements>? last = null;
        var tried = new HashSet<string>(StringComparer.Ordinal);
        foreach (ref readonly var operation in history.Operations)
        {
            if (operation.Input is { Action: SetAction.Add, Element: { } element })
            {
                Try(operation, element, tried);
            }
            else if (operation.IsAnswered
                && (last is null || last.Value.ReturnPosition < operation.ReturnPosition))
            {
                last = operation;
            }
        }

        if (last is not { } read)
        {
            return report;
        }

        report.HasEvidence = true;
        // An answered operation has an output.
        var found = read.Output!.ToHashSet(StringComparer.Ordinal);
        foreach (ref readonly var operation in history.Operations)
        {
            if (operation.IsAnswered && operation.Input is { Action: SetAction.Add, Element: { } added }
                && !found.Contains(added))
            {
                report.Add(operation.Id, $"{added} was lost");
            }
        }

        ReportUnexpected(report, read, tried);
        return report;
    }

    /// <summary>
    /// Checks every answered read. An element is known from the return of its addition or of the first read that saw
    /// it. It is lost if a read that was invoked later missed it and no read after that saw it. If
    /// <paramref name="mustBeLinearizable"/>, no read may miss it in between either. Unknown if no element stayed in
    /// the set. The time is proportional to reads times elements.
    /// </summary>
    public static CheckReport CheckAllReads(History<SetInput, Elements> history, bool mustBeLinearizable = false)
    {
        ArgumentNullException.ThrowIfNull(history);
        var report = new CheckReport();
        var histories = new Dictionary<string, ElementHistory>(StringComparer.Ordinal);
        var elements = new List<ElementHistory>();
        var tried = new HashSet<string>(StringComparer.Ordinal);
        foreach (ref readonly var operation in history.Operations)
        {
            if (operation.Input is { Action: SetAction.Add, Element: { } element })
            {
                Try(operation, element, tried);
                var known = operation.IsAnswered ? operation.ReturnPosition : long.MaxValue;
                var added = new ElementHistory(operation.Id, element, operation.InvokePosition) { Known = known };
                if (histories.TryAdd(element, added))
                {
                    elements.Add(added);
                }
            }
        }

        foreach (ref readonly var operation in history.Operations)
        {
            if (operation.IsAnswered && operation.Input.Action == SetAction.Read)
            {
                Note(operation, histories, elements);
                ReportUnexpected(report, operation, tried);
            }
        }

        foreach (var element in elements)
        {
            report.HasEvidence |= element.LastSeen > element.LastMissed;
            var wasMissed = element.LastMissed > element.Known;
            if (wasMissed && element.LastSeen < element.LastMissed)
            {
                report.Add(element.Addition, $"{element.Name} was lost");
            }
            else if (wasMissed && mustBeLinearizable)
            {
                report.Add(element.Addition, $"{element.Name} was missing from a read after it was known");
            }
        }

        return report;
    }

    private static void Try(in Operation<SetInput, Elements> addition, string element, HashSet<string> tried)
    {
        if (addition.Outcome != OperationOutcome.Failed)
        {
            tried.Add(element);
        }
    }

    private static void Note(
        in Operation<SetInput, Elements> read,
        Dictionary<string, ElementHistory> histories,
        List<ElementHistory> elements)
    {
        // An answered operation has an output.
        var names = read.Output!;
        var seen = names.ToHashSet(StringComparer.Ordinal);
        foreach (var name in names)
        {
            if (histories.TryGetValue(name, out var element))
            {
                element.Known = Math.Min(element.Known, read.ReturnPosition);
                element.LastSeen = Math.Max(element.LastSeen, read.InvokePosition);
            }
        }

        foreach (var element in elements)
        {
            if (element.AddedAt < read.ReturnPosition && !seen.Contains(element.Name))
            {
                element.LastMissed = Math.Max(element.LastMissed, read.InvokePosition);
            }
        }
    }

    private static void ReportUnexpected(
        CheckReport report,
        in Operation<SetInput, Elements> read,
        HashSet<string> tried)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        // An answered operation has an output.
        foreach (var element in read.Output!)
        {
            if (!tried.Contains(element))
            {
                report.Add(read.Id, $"{element} was never added");
            }
            else if (!seen.Add(element))
            {
                report.Add(read.Id, $"{element} occurs twice");
            }
        }
    }

    // Positions in the history: the invocation of the addition, the first proof that the element is in the set, and the
    // latest invocations of reads that saw or missed it.
    private sealed class ElementHistory(OperationId addition, string name, long addedAt)
    {
        public OperationId Addition { get; } = addition;

        public string Name { get; } = name;

        public long AddedAt { get; } = addedAt;

        public long Known { get; set; } = long.MaxValue;

        public long LastSeen { get; set; } = -1;

        public long LastMissed { get; set; } = -1;
    }
}
