using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Sampan.Documents;
using Sampan.Operations.Documents;

namespace Sampan.Cli.Config;

/// <summary>The main release at the time of an export, so that an import undoes no later change.</summary>
internal static class ExportOrigin
{
    /// <summary>The member of an export that has its origin, such as <c>orders/3/9f86d081/5c1e07aa</c>.</summary>
    public const string Member = "$release";

    private const int NamesMax = 10, HashBytes = 4;

    /// <summary>Returns the origin of a new export. Its ID tells it from a colleague's export of the release.</summary>
    public static string Of(string document, int number, Release release)
    {
        var id = RandomNumberGenerator.GetHexString(2 * HashBytes, lowercase: true);
        return string.Create(CultureInfo.InvariantCulture, $"{document}/{number}/{HashOf(release)}/{id}");
    }

    /// <summary>
    /// Returns the newest release that a file has seen: that of its last import, or else that of its export. Returns
    /// null if the file is from elsewhere.
    /// </summary>
    /// <exception cref="PublishException">The origin is malformed, or its release is no longer stored.</exception>
    public static async Task<Release?> FindAsync(ConfigDocument document, string origin)
    {
        if (origin.Split('/') is not [var name, var digits, var hash, _]
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            throw new PublishException(
                $"{Member} is '{PlainText.Name(origin)}'; it must be as `sampan config get` wrote it, or be removed.");
        }

        var history = await document.Reader.ReadHistoryAsync(document.Cancellation);
        if (history.FirstOrDefault(one => string.Equals(one.Release.Import, origin, StringComparison.Ordinal))
            is { Number: > 0 and var imported })
        {
            return await document.Reader.ReadReleaseAsync(imported, document.Cancellation);
        }

        var (state, _) = await document.Reader.ReadStateAsync(document.Cancellation);
        if (!string.Equals(name, document.Name, StringComparison.Ordinal) || number > state.Last)
        {
            return null;
        }

        var release = number == 0 ? new() : await document.Reader.Releases.FindAsync(number, document.Cancellation);
        if (release is null)
        {
            throw new PublishException(
                $"The file is from release {number} of {name}, which is no longer stored. {Advice(name)}");
        }

        return string.Equals(HashOf(release), hash, StringComparison.Ordinal) ? release : null;
    }

    /// <summary>Throws if an import replaces a value that has changed since the export.</summary>
    /// <param name="document">The name of the document.</param>
    /// <param name="exported">The values at the time of the export.</param>
    /// <param name="current">The values before the import.</param>
    /// <param name="imported">The values after the import.</param>
    public static void Check(
        string document,
        IReadOnlyDictionary<string, string?> exported,
        IReadOnlyDictionary<string, string?> current,
        IReadOnlyDictionary<string, string?> imported)
    {
        var undone = exported.Keys.Union(current.Keys, StringComparer.OrdinalIgnoreCase)
            .Where(name => Differs(exported, name) && Differs(imported, name)).Select(PlainText.Name).ToList();
        if (undone.Count > 0)
        {
            var more = undone.Count > NamesMax ? $" and {undone.Count - NamesMax} more" : string.Empty;
            throw new PublishException(
                "The import would undo changes that were made after the export: "
                + $"{string.Join(", ", undone.Take(NamesMax))}{more}. {Advice(document)}");
        }

        bool Differs(IReadOnlyDictionary<string, string?> values, string name) =>
            DocumentValue.Find(values, name) != DocumentValue.Find(current, name);
    }

    // It tells a release from the one with the same number in another cluster.
    private static string HashOf(Release release)
    {
        var text = string.Concat(release.Values.Select(value => $"{value.Key}\0{value.Value}\0"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashBytes);
    }

    private static string Advice(string document) =>
        $"See `sampan config history {document}`. Export the document again, or use --force to replace all values.";
}
