using Sampan.Secrets;

namespace Sampan.Following;

/// <summary>The values of all layers as the application sees them. They contain decrypted secrets.</summary>
internal sealed class MergedValues
{
    /// <summary>The values by their full names.</summary>
    public Dictionary<string, string?> Values { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The names of the secrets that were decrypted.</summary>
    public List<string> Decrypted { get; } = [];

    /// <summary>The names of the secrets that a shared document has for other services.</summary>
    public List<string> Omitted { get; } = [];

    /// <summary>The secrets that the service should be able to decrypt, but cannot.</summary>
    public List<(string Document, string Name)> Unreadable { get; } = [];

    /// <summary>Why the values may not be used, or null. It is public, so it is the same for every cause.</summary>
    public string? Mistake =>
        Unreadable is [var first, ..] ? $"{PlainText.Name(first.Name)} {SecretValue.Unreadable}" : null;
}
