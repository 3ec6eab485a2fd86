namespace Sampan.Storage.Log;

/// <summary>The result of one step of the preparation of segments.</summary>
internal enum PreallocationStatus
{
    /// <summary>Enough segments are ready.</summary>
    Ready = 0,

    /// <summary>A step was done. Call the method again.</summary>
    Working = 1,

    /// <summary>
    /// The disk is full, and the unfinished file was deleted. Appends continue with the ready segments, which are now a
    /// reserve.
    /// </summary>
    NoSpace = 2,
}
