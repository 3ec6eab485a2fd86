namespace Sampan.Registry;

/// <summary>The keys of services and their instances.</summary>
internal sealed class RegistryKeys(string root)
{
    private const int NameLengthMax = 63;

    /// <summary>What a name may contain, for messages.</summary>
    public const string NameRule = "a name has only a to z, 0 to 9 and hyphens, and at most 63 characters";

    /// <summary>The beginning of all records.</summary>
    public string Services { get; } = $"{root}/services/";

    /// <summary>The beginning of the keys that disable instances or set their weights.</summary>
    public string Disabled { get; } = $"{root}/disabled/";

    /// <summary>The beginning of the records of a service.</summary>
    public string ServicesOf(string service) => $"{Services}{service}/";

    /// <summary>The beginning of these keys of a service.</summary>
    public string DisabledOf(string service) => $"{Disabled}{service}/";

    /// <summary>
    /// Whether the text can be the name of a service. It is also the name of a host in URLs, so the rule is that of a
    /// DNS label.
    /// </summary>
    public static bool IsName(string text) => text.Length is > 0 and <= NameLengthMax
        && text.All(character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-')
        && text[0] != '-' && text[^1] != '-';
}
