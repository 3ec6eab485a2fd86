namespace Sampan.Balancing;

/// <summary>How the response of a gRPC call has ended.</summary>
internal enum StreamEnd
{
    /// <summary>The caller has read it to its end.</summary>
    Complete,

    /// <summary>A read has failed.</summary>
    Broken,

    /// <summary>The caller has ended the call while it waited for the instance.</summary>
    LeftWaiting,

    /// <summary>The caller has ended the call while it did not read.</summary>
    Left,
}
