namespace Sampan.Regions.Protocol;

/// <summary>The outcome of a command or query. The values are stored with the results of sessions.</summary>
internal enum RegionStatus : byte
{
    /// <summary>It took effect.</summary>
    Done = 0,

    /// <summary>The region does not serve all of the keys, so nothing changed. The region describes itself.</summary>
    NotHere = 1,

    /// <summary>A condition did not hold, so nothing changed.</summary>
    ConditionFailed = 2,

    /// <summary>The value is not a number, or the sum would be too large. Nothing changed.</summary>
    NotANumber = 3,

    /// <summary>A key, a value or the whole write is above its limit. Nothing changed.</summary>
    TooLarge = 4,

    /// <summary>The bytes cannot be read, or contradict themselves. Nothing changed.</summary>
    Invalid = 5,

    /// <summary>
    /// The session has too many open commands. This result is not stored: the caller sends the command again after
    /// others have been answered.
    /// </summary>
    TooManyOpen = 6,

    /// <summary>An entry of a move is not valid (anymore). Nothing changed; the result has the present state.</summary>
    Unchanged = 7,

    /// <summary>A younger write has a key of the step. The caller keeps its intents, and repeats the step.</summary>
    Wait = 8,

    /// <summary>An older write has a key of the step. The caller drops its intents, and is next in line.</summary>
    Yield = 9,

    /// <summary>An older write waits for a key of the step. The caller drops its intents, and retries later.</summary>
    Queued = 10,

    /// <summary>The write was aborted before its decision arrived, or its deadline has passed.</summary>
    Aborted = 11,
}
