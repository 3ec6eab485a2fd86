using System.Text;
using Sampan.Linearizability;
using Sampan.Linearizability.Models;
using Sampan.Linearizability.Reports;
using Sampan.Model;

namespace Sampan.Simulation.Checks;

/// <summary>
/// The calls of all clients. At the end, a search checks that they are linearizable (Wing and Gong 1993, Lowe 2017).
/// Unlike <see cref="RegisterChecker"/> it uses only the answers, not the log indexes.
/// </summary>
internal sealed class CallHistory
{
    private static readonly CheckOptions _bounds = new() { StepsMax = 20_000_000 };

    private readonly RegisterModel<ulong> _model = new();
    private readonly History<RegisterInput<ulong>, RegisterOutput<ulong>> _history = new();

    /// <summary>Records the start of a read.</summary>
    public OperationId Reads(StoreId store, GroupId group, ulong key) =>
        _history.Invoke((int)store.Value, RegisterInput.Read<ulong>(NameOf(group, key)));

    /// <summary>Records the start of a write.</summary>
    public OperationId Writes(StoreId store, GroupId group, ulong key, ulong value) =>
        _history.Invoke((int)store.Value, RegisterInput.Write(value, NameOf(group, key)));

    /// <summary>Records the result of a read; 0 if no value was written.</summary>
    public void Saw(OperationId call, ulong value) =>
        _history.Complete(call, new RegisterOutput<ulong> { Value = value });

    /// <summary>A write was acknowledged.</summary>
    public void Wrote(OperationId call) => _history.Complete(call, default);

    /// <summary>A call failed and had no effect.</summary>
    public void Failed(OperationId call) => _history.Fail(call);

    /// <summary>
    /// Throws if no order of the calls explains the answers. Returns false if the search reached its limits, and
    /// <see cref="HasOrderOfValues"/> finds no order either.
    /// </summary>
    public bool Check()
    {
        var result = Search();
        return result.Failure is { } failure
            ? throw new SimulationFailedException(
                $"no order of the calls to register {failure.Key} explains the answers; the first without a place is "
                + $"{(failure.Unplaced is { } unplaced ? _history[unplaced] : null)} in "
                + string.Join(", ", failure.States))
            { HistoryPage = Draw(result) }
            : result.Outcome == CheckOutcome.Linearizable || HasOrderOfValues();
    }

    /// <summary>
    /// Decides without a search, which takes exponential time if dozens of writes overlap. Each value is written once,
    /// so a write and its reads are adjacent in any order. An order exists unless a read precedes its write, or two
    /// values must each precede the other.
    /// </summary>
    public bool HasOrderOfValues()
    {
        var calls = _history.Where(call => call.IsAnswered
            || (call.Input.Action == RegisterAction.Write && call.Outcome != OperationOutcome.Failed));
        foreach (var register in calls.GroupBy(call => call.Input.Key, StringComparer.Ordinal))
        {
            var spans = new List<(long FirstReturn, long LastInvoke)>();
            foreach (var value in register.GroupBy(
                call => call.Input.Action == RegisterAction.Write ? call.Input.Value : call.Output.Value))
            {
                // The initial value counts as written before all calls.
                var firstReturn = value.Key == 0 ? long.MinValue : value.Min(call => call.ReturnPosition);
                var lastInvoke = value.Max(call => call.InvokePosition);
                var writes = value.Where(call => call.Input.Action == RegisterAction.Write).ToList();
                if (writes.Count != (value.Key == 0 ? 0 : 1)
                    || writes.Exists(write => write.InvokePosition > firstReturn)
                    || spans.Exists(other => other.FirstReturn < lastInvoke && firstReturn < other.LastInvoke))
                {
                    return false;
                }

                spans.Add((firstReturn, lastInvoke));
            }
        }

        return true;
    }

    /// <summary>An HTML page of the calls if no order explains them; otherwise empty.</summary>
    public string DrawFailure() => Search() is { Failure: not null } result ? Draw(result) : string.Empty;

    private CheckResult Search() => LinearizabilityChecker.Check(_model, _history, _bounds);

    private string Draw(CheckResult result)
    {
        var html = new StringBuilder();
        HtmlTimeline.Write(html, _model, _history, result, new TimelineOptions { Title = "Calls, by store" });
        return html.ToString();
    }

    private static string NameOf(GroupId group, ulong key) => $"{group}/{key}";
}
