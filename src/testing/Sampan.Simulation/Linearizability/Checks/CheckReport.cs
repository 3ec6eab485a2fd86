namespace Sampan.Linearizability.Checks;

/// <summary>The result of checking one property.</summary>
internal sealed class CheckReport
{
    private const int FindingsMax = 100;

    private readonly List<Finding> _findings = [];

    internal CheckReport()
    {
    }

    /// <summary>
    /// <see cref="ConsistencyResult.Unknown"/> if the history lacks what the check needs, for example an answered read.
    /// </summary>
    public ConsistencyResult Outcome => Count > 0 ? ConsistencyResult.Violated
        : HasEvidence ? ConsistencyResult.Holds : ConsistencyResult.Unknown;

    /// <summary>The first hundred violations.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    /// <summary>The number of violations.</summary>
    public int Count { get; private set; }

    /// <summary>Whether the history contains anything to check.</summary>
    internal bool HasEvidence { get; set; }

    internal void Add(OperationId operation, string text)
    {
        Count++;
        if (_findings.Count < FindingsMax)
        {
            _findings.Add(new Finding(operation, text));
        }
    }
}
