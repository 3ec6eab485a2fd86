using Sampan.Inbox;
using Sampan.Plan;

namespace Sampan.Calls;

/// <summary>Compares the answer of a step with what its inboxes have done.</summary>
internal static class AnswerRules
{
    /// <summary>Explains a refusal of a call that is done.</summary>
    public const string Dispute = "the step refuses a call that its inbox has recorded as done, so its effect is "
        + "unknown. Refuse inside the code of the transaction";

    /// <summary>Explains an answer to a call whose transaction has no outcome.</summary>
    public const string Unfinished = "the code answers the call, although its transaction has failed or was not "
        + "awaited. Let the exception pass, or refuse inside the code of the transaction";

    /// <summary>
    /// Returns the outcome that replaces the application's answer; null if that answer stands. With
    /// <see cref="CallResult.RefusedInPart"/>, the step may have an effect, which its undo or an operator must reverse.
    /// </summary>
    public static CallOutcome? Correct(this InboxSummary summary, CallOutcome reported)
    {
        if (summary.Refusal is { } refusal)
        {
            // Code that reports success has caught the refusal, and may have done something else instead.
            var hasOtherEffect = reported.Result is CallResult.Done or CallResult.RefusedInPart;
            var mayHaveEffect = summary.HasCommit || summary.HasDoubt || hasOtherEffect;
            return new CallOutcome(mayHaveEffect ? CallResult.RefusedInPart : CallResult.Refused, refusal);
        }

        if (reported.Result == CallResult.Unknown)
        {
            return null;
        }

        if (summary.HasDoubt)
        {
            return new CallOutcome(CallResult.Unknown, Unfinished);
        }

        if (!summary.HasCommit || reported.Result == CallResult.Done)
        {
            return null;
        }

        return reported.Result == CallResult.Refused ? new CallOutcome(CallResult.Disputed, Dispute) : reported;
    }
}
