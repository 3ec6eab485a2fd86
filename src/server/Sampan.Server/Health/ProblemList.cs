using Sampan.Grpc;

namespace Sampan.Server.Health;

/// <summary>
/// The current problems, and since when they exist. <c>sampan status</c>, the page, the alarms and the gauge show this
/// list. Any thread.
/// </summary>
internal sealed class ProblemList(TimeProvider time)
{
    private static readonly TimeSpan _passingTime = TimeSpan.FromSeconds(4);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private Dictionary<(string Code, string Subject), (DateTimeOffset Since, long Timestamp)> _begun = [];
    private IReadOnlyList<Problem> _current = [];

    /// <summary>The problems, the most urgent ones first.</summary>
    public IReadOnlyList<Problem> Current
    {
        get
        {
            lock (_gate)
            {
                return _current;
            }
        }
    }

    /// <summary>Replaces the list, and returns it. A problem that several members report is listed once.</summary>
    public IReadOnlyList<Problem> Update(IEnumerable<Problem> found)
    {
        var problems = found.OrderByDescending(problem => problem.Severity).DistinctBy(KeyOf).ToArray();
        var now = (time.GetUtcNow(), time.GetTimestamp());
        lock (_gate)
        {
            _begun = problems.ToDictionary(KeyOf, problem => _begun.GetValueOrDefault(KeyOf(problem), now));
            _current =
            [
                .. from problem in problems
                   let begun = _begun[KeyOf(problem)]
                   where !problem.MayPass || time.GetElapsedTime(begun.Timestamp) >= _passingTime
                   select problem with { Since = begun.Since },
            ];
            return _current;
        }

        static (string, string) KeyOf(Problem problem) => (problem.Code, problem.Subject);
    }

    /// <summary>Writes the gauge.</summary>
    public void Write(MetricsText text)
    {
        text.Family("sampan_problems", "Problems of the cluster that `sampan status` shows.", "gauge");
        foreach (var ((code, severity), count) in Current.CountBy(problem => (problem.Code, problem.SeverityName)))
        {
            text.Sample("sampan_problems", count, ("code", code), ("severity", severity));
        }
    }
}
