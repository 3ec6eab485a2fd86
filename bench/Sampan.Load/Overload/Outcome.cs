namespace Sampan.Load.Overload;

/// <summary>How a call has ended.</summary>
internal enum Outcome
{
    /// <summary>It has succeeded.</summary>
    Succeeded,

    /// <summary>It was refused with the status RESOURCE_EXHAUSTED, or with "too many requests".</summary>
    Refused,

    /// <summary>It has failed in another way, or got no answer.</summary>
    Unknown,
}
