using Sampan.Plan;

namespace Sampan.Inbox;

/// <summary>What the inboxes have done with one call. The application's own answer must not contradict it.</summary>
/// <param name="HasCommit">Whether an inbox has the call as done.</param>
/// <param name="HasDoubt">Whether a transaction is still running, or has thrown. It may take effect or not.</param>
/// <param name="Refusal">Why an inbox has refused the call; null if none has.</param>
internal readonly record struct InboxSummary(bool HasCommit, bool HasDoubt, string? Refusal)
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
    public CallOutcome? Correct(CallOutcome reported)
    {
        if (Refusal is not null)
        {
            // Code that reports success has caught the refusal, and may have done something else instead.
            var hasOtherEffect = reported.Result is CallResult.Done or CallResult.RefusedInPart;
            var mayHaveEffect = HasCommit || HasDoubt || hasOtherEffect;
            return new CallOutcome(mayHaveEffect ? CallResult.RefusedInPart : CallResult.Refused, Refusal);
        }

        if (reported.Result == CallResult.Unknown)
        {
            return null;
        }

        if (HasDoubt)
        {
            return new CallOutcome(CallResult.Unknown, Unfinished);
        }

        if (!HasCommit || reported.Result == CallResult.Done)
        {
            return null;
        }

        return reported.Result == CallResult.Refused ? new CallOutcome(CallResult.Disputed, Dispute) : reported;
    }
}
