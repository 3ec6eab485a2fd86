namespace Sampan.Balancing;

/// <summary>How a call has ended.</summary>
internal enum Outcome
{
    /// <summary>The instance has answered, however late, and has not reported a fault of its own.</summary>
    Success,

    /// <summary>The instance has reported a fault, the connection broke, or the caller stopped waiting.</summary>
    Failure,

    /// <summary>The request has not reached the service.</summary>
    NotSent,
}
