using Sampan.Plan;

namespace Sampan.Calls;

/// <summary>The headers with which a service reports a refusal that the status alone does not describe.</summary>
internal static class RefusalHeader
{
    /// <summary>The header with the percent-encoded reason of a refusal. In gRPC, it is a trailer.</summary>
    public const string Name = "sampan-refusal";

    /// <summary>Marks a response that refuses a call which the inbox has as done.</summary>
    public const string DisputedName = "sampan-disputed";

    private const int ReasonLengthMax = 200;

    /// <summary>Returns the value of the header.</summary>
    public static string ValueOf(string reason)
    {
        var line = PlainText.Line(reason.ReplaceLineEndings(" ").Trim(), ReasonLengthMax);
        return Uri.EscapeDataString(line.Length > 0 ? line : "refused");
    }

    /// <summary>Returns the reason in the value of the header.</summary>
    public static string ReasonOf(string value) => PlainText.Line(Uri.UnescapeDataString(value), ReasonLengthMax);

    /// <summary>
    /// Returns the outcome of a refused step that may have other effects, so that its own undo runs too. Without an
    /// undo, an operator must decide about these effects.
    /// </summary>
    public static CallOutcome OutcomeOf(string reason, bool needsOperator) => needsOperator
        ? new(CallResult.Unknown, $"an inbox refused the step, which may have other effects and has no undo: {reason}")
        : new(CallResult.RefusedInPart, reason);
}
