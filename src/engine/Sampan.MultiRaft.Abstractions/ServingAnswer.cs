namespace Sampan.MultiRaft.Abstractions;

/// <summary>Whether a replica can serve.</summary>
/// <param name="State">The answer.</param>
/// <param name="Reason">Why it cannot; empty if it can.</param>
internal sealed record ServingAnswer(Serving State, string Reason)
{
    /// <summary>The answer of a replica that serves.</summary>
    public static readonly ServingAnswer Yes = new(Serving.Serves, string.Empty);
}
