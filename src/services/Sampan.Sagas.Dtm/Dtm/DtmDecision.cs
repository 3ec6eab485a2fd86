namespace Sampan.Dtm;

/// <summary>What the sender of a message has decided.</summary>
internal sealed record DtmDecision
{
    /// <summary>Whether the message is sent, or else forgotten.</summary>
    public bool IsSubmitted { get; init; }

    /// <summary>When its first step is due.</summary>
    public DateTimeOffset Due { get; init; }

    /// <summary>The headers of the submit request, which replace those of the prepare request.</summary>
    [MayContainNull]
    public Dictionary<string, string?>? BranchHeaders { get; init; }
}
