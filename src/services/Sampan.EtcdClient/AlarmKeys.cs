namespace Sampan;

/// <summary>The keys of alarms in the cluster.</summary>
internal sealed class AlarmKeys(string root)
{
    /// <summary>What a name may contain, for messages.</summary>
    public const string NameRule =
        "a name has only letters, digits, dots, hyphens and underscores, and at most 128 characters";

    private const int NameLengthMax = 128;

    /// <summary>The prefix of all keys of the packages.</summary>
    public string Root => root;

    /// <summary>What a command of the CLI needs at its end to use this root; empty for the default.</summary>
    public string RootOption => root is "/sampan" ? string.Empty : $" --root {root}";

    /// <summary>The beginning of all items.</summary>
    public string Items { get; } = $"{root}/alarms/";

    /// <summary>The beginning of the acknowledgements.</summary>
    public string Acknowledgements { get; } = $"{root}/acknowledged/";

    /// <summary>The beginning of the requests to test the receivers, and of their results.</summary>
    public string Tests { get; } = $"{root}/alarm-tests/";

    /// <summary>The beginning of the requests. An ID follows, and the value is the name of the user.</summary>
    public string TestRequests => $"{Tests}requests/";

    /// <summary>The beginning of the results. The ID of the request follows.</summary>
    public string TestResults => $"{Tests}results/";

    /// <summary>Whether the text can be the name of an alarm.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= NameLengthMax
        && text.All(IsAllowed);

    /// <summary>Replaces characters that a name cannot have, and cuts what is too long.</summary>
    public static string NameOf(string text) =>
        string.Concat(text.Take(NameLengthMax).Select(character => IsAllowed(character) ? character : '-'));

    /// <summary>The beginning of the items of an alarm.</summary>
    public string ItemsOf(string name) => $"{Items}{name}/";

    /// <summary>The acknowledgement of an alarm.</summary>
    public string AcknowledgementOf(string name) => $"{Acknowledgements}{name}";

    /// <summary>What a receiver knows.</summary>
    public string AnnouncedTo(string receiver) => $"{root}/announced/{receiver}";

    /// <summary>
    /// Returns the alarm and the item of a key; null for keys that others wrote there by mistake.
    /// </summary>
    public (string Name, string Item)? Split(string key)
    {
        var rest = key.StartsWith(Items, StringComparison.Ordinal) ? key[Items.Length..] : string.Empty;
        var end = rest.IndexOf('/', StringComparison.Ordinal);
        return end > 0 && end < rest.Length - 1 && IsName(rest[..end]) ? (rest[..end], rest[(end + 1)..]) : null;
    }

    private static bool IsAllowed(char character) =>
        char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_';
}
