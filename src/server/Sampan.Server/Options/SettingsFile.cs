using System.Text.Json;
using Sampan.Io;

namespace Sampan.Server.Options;

/// <summary>
/// Reads a settings file, JSON or YAML. Throws <see cref="SettingException"/> for a file that cannot be read.
/// </summary>
internal static class SettingsFile
{
    private const int BytesMax = 1024 * 1024;

    /// <summary>Returns the values in the order of the file.</summary>
    public static IReadOnlyList<FileSetting> Read(string path)
    {
        var text = ReadAll(path);
        if (string.IsNullOrWhiteSpace(text))
        {
            throw new SettingException($"{path} is empty; a settings file holds lines like 'name: a'.");
        }

        // JSON is tried first with its own parser, because comments with slashes are not valid YAML.
        try
        {
            return JsonSettings.Parse(text, path);
        }
        catch (JsonException exception)
        {
            return text.TrimStart()[0] is '{' or '[' or '/'
                ? YamlSettings.TryParse(text, path) ?? throw new SettingException(
                    $"{path} is not valid JSON: {VisibleText.Of(exception.Message)}"
                    + (text.Contains('\\') ? " JSON needs two backslashes for one." : string.Empty),
                    exception)
                : YamlSettings.Parse(text, path);
        }
    }

    private static string ReadAll(string path)
    {
        try
        {
            return TextFile.Read(path, BytesMax);
        }
        catch (InvalidDataException exception)
        {
            throw new SettingException(exception.Message, exception);
        }
        catch (IOException exception)
        {
            throw new SettingException($"The settings file cannot be read: {exception.Message}", exception);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new SettingException($"The settings file cannot be read: {exception.Message}", exception);
        }
    }
}
