namespace Sampan.Documents;

/// <summary>A change of a document that is not possible. The message says why, and what to do.</summary>
internal sealed class PublishException(string message) : Exception(message)
{
    /// <summary>Whether the release was refused because of its size, so that another attempt is useless.</summary>
    public bool IsTooLarge { get; init; }
}
