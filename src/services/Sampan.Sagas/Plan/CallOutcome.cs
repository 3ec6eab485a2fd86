using System.Text.Json;

namespace Sampan.Plan;

/// <summary>How a call ended, and why it is not done.</summary>
internal readonly record struct CallOutcome(CallResult Result, string Reason)
{
    /// <summary>When to call again, if the call is not due.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>The result of a step that is done; null if it has returned none.</summary>
    public JsonElement? Value { get; init; }

    /// <summary>Whether the request could not be created, which says nothing about the service.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether a service of version 0.4 asks for the same request again, because of a conflict.</summary>
    public bool HasConflict { get; init; }

    /// <summary>Whether a service of version 0.4 has an inbox, but has answered without it.</summary>
    public bool SkipsInbox { get; init; }

    /// <summary>
    /// Returns what a refusal means after a call whose answer was lost. That call may have spent the money that a check
    /// before the inbox now misses. An undo is harmless if the step has not run.
    /// </summary>
    public CallOutcome AfterLostAnswer(bool hasUndo) => Result != CallResult.Refused ? this
        : hasUndo ? this with { Result = CallResult.RefusedInPart }
        : SkipsInbox ? new(CallResult.Disputed, $"a retry was refused without asking the inbox: {Reason}")
        : this;
}
