namespace Sampan.Testing.Files;

/// <summary>The point of a call at which the process ends.</summary>
internal enum CrashPoint
{
    /// <summary>Before the call has any effect.</summary>
    Before = 0,

    /// <summary>
    /// During the call: a write has written a part of its bytes, and the deletion of a directory has deleted a part of
    /// its files. A sync has not returned, so its data may or may not be durable.
    /// </summary>
    Midway = 1,

    /// <summary>After the complete effect, but before the call returns.</summary>
    After = 2,
}
