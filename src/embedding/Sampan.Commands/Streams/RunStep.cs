namespace Sampan.Streams;

/// <summary>What a stream does with the commands of a failed run.</summary>
internal enum RunStep
{
    /// <summary>Their callers get the failure.</summary>
    Fail = 0,

    /// <summary>They are sent again after a pause.</summary>
    Retry = 1,

    /// <summary>They are sent again without a pause, because the cause no longer applies to them.</summary>
    RetryAtOnce = 2,

    /// <summary>They are sent again one at a time, so that each gets its own outcome.</summary>
    RetrySingly = 3,

    /// <summary>They cannot be sent again after their term, so the group is asked for their results.</summary>
    FindResults = 4,
}
