namespace Sampan.Server.Options;

/// <summary>Reads the further key prefixes under which applications store their alarms.</summary>
internal static class AlarmRoots
{
    /// <summary>The name of the setting.</summary>
    public const string Name = "alarm-roots";

    /// <summary>The largest number of roots besides the default.</summary>
    public const int RootsMax = 32;

    /// <summary>Returns the roots.</summary>
    public static List<string> Read(Settings settings, SettingReader reader) =>
        reader.List(Name) is { Count: <= RootsMax } roots && roots.TrueForAll(IsRoot)
            ? roots
            : throw settings.Wrong(
                Name,
                $"up to {RootsMax} prefixes like /shop, separated by commas; each has up to 64 letters, digits, dots, "
                + "hyphens, underscores and slashes, and begins but does not end with a slash");

    /// <summary>Whether a text can be a root. Messages contain it in a command.</summary>
    public static bool IsRoot(string text) => text is ['/', .., not '/'] and { Length: <= 64 }
        && text.All(character => char.IsLetterOrDigit(character) || character is '.' or '-' or '_' or '/');
}
