namespace Sampan.Documents;

/// <summary>A change of a document that is not possible. The message says why, and what to do.</summary>
/// <param name="reason">Why it is not possible.</param>
/// <param name="commands">What to do with the CLI, if the console has its own controls for that.</param>
internal sealed class PublishException(string reason, string? commands = null)
    : Exception(commands is null ? reason : $"{reason} {commands}")
{
    /// <summary>The message for the console.</summary>
    public string Reason => reason;

    /// <summary>Whether the release was refused because of its size, so that another attempt is useless.</summary>
    public bool IsTooLarge { get; init; }

    /// <summary>Whether another change came first.</summary>
    public bool IsOutdated { get; init; }
}
