namespace Sampan.Registry;

/// <summary>What a caller knows about an instance.</summary>
/// <param name="Name">Host and port.</param>
/// <param name="Record">Its newest record, which can have been deleted.</param>
/// <param name="Run">Its run.</param>
internal sealed record KnownInstance(string Name, InstanceRecord Record, InstanceRun Run)
{
    /// <summary>Whether an administrator has disabled it.</summary>
    public bool IsDisabled { get; init; }

    /// <summary>How many requests it gets, compared with the others.</summary>
    public int Weight { get; init; } = Weighting.Default;

    /// <summary>Whether the registry still has its record.</summary>
    public bool IsRegistered { get; init; } = true;

    /// <summary>
    /// When it became unready, or its record disappeared without <c>draining</c>; null if neither is the case.
    /// </summary>
    public TimeSpan? FailedSince { get; init; }
}
