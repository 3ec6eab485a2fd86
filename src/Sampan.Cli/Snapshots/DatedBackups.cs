using System.Globalization;

namespace Sampan.Cli.Snapshots;

/// <summary>The files of <c>--keep</c>: <c>a.backup</c> is saved as <c>a-20270101T033000Z.backup</c>.</summary>
internal static class DatedBackups
{
    private const string Format = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>Returns the path for a time.</summary>
    public static string PathOf(string path, DateTimeOffset time) =>
        $"{Path.ChangeExtension(path, null)}-{time.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture)}"
        + Path.GetExtension(path);

    /// <summary>Deletes the oldest files. The one that was just saved stays even if the clock was set back.</summary>
    public static void Trim(string path, string saved, int kept)
    {
        foreach (var old in List(path).Except([Path.GetFullPath(saved)], StringComparer.Ordinal).Skip(kept - 1))
        {
            File.Delete(old);
        }
    }

    /// <summary>Returns a sentence with the names of the files, or an empty string.</summary>
    public static string Describe(string path) => List(path) is [_, ..] files
        ? PlainText.Line($"The kept backups are {string.Join(", ", files.Select(Path.GetFileName))}.")
        : string.Empty;

    /// <summary>Deletes what killed saves have left. No later save has the same name, so none would do that.</summary>
    public static void DeleteParts(string path) => FilesBeside(path)
        .Where(file => Path.GetExtension(file) is ".sampan-part"
            && IsOf(path, Path.ChangeExtension(Path.ChangeExtension(file, null), null)))
        .ToList().ForEach(File.Delete);

    private static List<string> List(string path) =>
        [.. FilesBeside(path).Where(file => IsOf(path, file)).OrderDescending(StringComparer.Ordinal)];

    private static string[] FilesBeside(string path) =>
        Path.GetDirectoryName(Path.GetFullPath(path)) is { } folder && Directory.Exists(folder)
            ? Directory.GetFiles(folder, "*", new EnumerationOptions { AttributesToSkip = FileAttributes.None })
            : [];

    private static bool IsOf(string path, string file) => DateTimeOffset.TryParseExact(
            Path.GetFileNameWithoutExtension(file).Split('-')[^1],
            Format,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time)
        && string.Equals(file, PathOf(Path.GetFullPath(path), time), StringComparison.Ordinal);
}
