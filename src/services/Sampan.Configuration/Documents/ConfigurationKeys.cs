using System.Globalization;

namespace Sampan.Documents;

/// <summary>The keys of documents and of the records of instances.</summary>
internal sealed class ConfigurationKeys(string root)
{
    private const int NameLengthMax = 63;

    /// <summary>The beginning of all documents.</summary>
    public string Documents() => $"{root}/config/";

    /// <summary>The state of a document.</summary>
    public string Current(string document) => $"{root}/config/{document}/current";

    /// <summary>One release of a document.</summary>
    public string Release(string document, int number) =>
        Releases(document) + number.ToString(CultureInfo.InvariantCulture);

    /// <summary>The beginning of all releases of a document.</summary>
    public string Releases(string document) => $"{root}/config/{document}/releases/";

    /// <summary>The beginning of the public keys for which the secrets of a document are encrypted.</summary>
    public string Readers(string document) => $"{root}/config/{document}/readers/";

    /// <summary>The record of an instance.</summary>
    public string Applied(string service, string instance) => $"{Applied()}{service}/{instance}";

    /// <summary>The beginning of all records.</summary>
    public string Applied() => $"{root}/applied/";

    /// <summary>
    /// Whether the text can be the name of a document or service. Services become names of the DNS, so the same rule
    /// applies: a to z, 0 to 9 and hyphens, at most 63 characters.
    /// </summary>
    public static bool IsName(string text) => text.Length is > 0 and <= NameLengthMax
        && text.All(character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-')
        && text[0] != '-' && text[^1] != '-';
}
