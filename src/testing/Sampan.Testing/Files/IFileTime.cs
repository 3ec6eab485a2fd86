using Sampan.Base;

namespace Sampan.Testing.Files;

/// <summary>
/// Connects simulated files with simulated time. The simulator runs a worker's round at once, although its file calls
/// take simulated time. A crash during that time must find the disk in the state of that time. So each change has a
/// time stamp, and is final only when no crash can occur before its end.
/// </summary>
internal interface IFileTime
{
    /// <summary>The local time of the calling simulated thread.</summary>
    Instant Now { get; }

    /// <summary>No crash can occur before this time. It never decreases.</summary>
    Instant Floor { get; }

    /// <summary>Advances the local time by the duration of the call.</summary>
    void Spend(FileCall call);
}
