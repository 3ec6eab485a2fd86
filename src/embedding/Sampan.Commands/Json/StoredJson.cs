namespace Sampan.Json;

/// <summary>Prepares parts of stored JSON for messages.</summary>
internal static class StoredJson
{
    private const int TextMax = 300;

    /// <summary>Prepares text that contains keys of the application for a log message.</summary>
    public static string Clean(string text) =>
        string.Concat(text.Take(TextMax).Select(letter => char.IsControl(letter) || char.IsSurrogate(letter)
            ? '?'
            : letter));
}
