using Sampan.Calls;
using Sampan.Inbox;
using Sampan.Plan;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: the answer of the application never contradicts its inboxes.</summary>
public sealed class SummaryTests
{
    // The results are those after a success, a refusal, a refusal in part and an error. A dash keeps the answer.
    [Theory]
    [InlineData(false, false, null, "- - - -")]
    [InlineData(true, false, null, "- Disputed RefusedInPart -")]
    [InlineData(false, true, null, "Unknown Unknown Unknown -")]
    [InlineData(true, true, null, "Unknown Unknown Unknown -")]
    [InlineData(false, false, "no", "RefusedInPart Refused RefusedInPart Refused")]
    [InlineData(true, false, "no", "RefusedInPart RefusedInPart RefusedInPart RefusedInPart")]
    [InlineData(false, true, "no", "RefusedInPart RefusedInPart RefusedInPart RefusedInPart")]
    [InlineData(true, true, "no", "RefusedInPart RefusedInPart RefusedInPart RefusedInPart")]
    public void Each_answer_has_one_outcome(bool hasCommit, bool hasDoubt, string? refusal, string results)
    {
        var summary = new InboxSummary(hasCommit, hasDoubt, refusal);
        CallResult[] answers = [CallResult.Done, CallResult.Refused, CallResult.RefusedInPart, CallResult.Unknown];

        var corrected = answers.Select(answer => summary.Correct(new CallOutcome(answer, string.Empty)));

        Assert.Equal(results, string.Join(' ', corrected.Select(outcome => outcome?.Result.ToString() ?? "-")));
    }
}
