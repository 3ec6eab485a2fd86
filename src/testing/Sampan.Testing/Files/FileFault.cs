using Sampan.Io;

namespace Sampan.Testing.Files;

/// <summary>A planned failure of a call.</summary>
internal sealed record FileFault
{
    /// <summary>The kind of calls that can fail.</summary>
    public required FileCallKind Kind { get; init; }

    /// <summary>
    /// The number of the matching call that fails, counted from the time when the fault was added; 1 is the next one.
    /// </summary>
    public long Nth { get; init; } = 1;

    /// <summary>
    /// The kind of failure that the caller gets. For a sync, it is always <see cref="FileFailure.Device"/>, except for
    /// <see cref="FileFailure.Denied"/> and <see cref="FileFailure.Unsupported"/>, which mean that the sync did not
    /// start.
    /// </summary>
    public FileFailure Failure { get; init; } = FileFailure.Device;

    /// <summary>Only paths that contain this text match. If it is empty, all paths match.</summary>
    public string PathPart { get; init; } = string.Empty;

    /// <summary>Whether all later matching calls fail too.</summary>
    public bool IsLasting { get; init; }
}
