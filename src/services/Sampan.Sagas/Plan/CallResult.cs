namespace Sampan.Plan;

/// <summary>How a call of a step or an undo ended.</summary>
internal enum CallResult
{
    /// <summary>The call has taken effect.</summary>
    Done = 0,

    /// <summary>The service refuses it, and it has no effect.</summary>
    Refused = 1,

    /// <summary>The service could not be reached, so the call has no effect.</summary>
    Unreached = 2,

    /// <summary>It is unknown whether the call has taken effect.</summary>
    Unknown = 3,

    /// <summary>An earlier call of the same step still runs.</summary>
    Busy = 4,

    /// <summary>The service refuses it, but may have executed a part of it.</summary>
    RefusedInPart = 5,

    /// <summary>It is too early for the call.</summary>
    NotDue = 6,

    /// <summary>The service refuses it, but its inbox has it as done. A retry or an undo could be wrong.</summary>
    Disputed = 7,
}
