namespace Sampan.Cli.Commands;

/// <summary>Detects misspelled words.</summary>
internal static class Spelling
{
    private const int LettersForAMistake = 3;

    /// <summary>
    /// Whether the typed word is similar to a known one. One letter in three may be wrong, missing or additional.
    /// </summary>
    public static bool IsNear(string known, string typed) =>
        Distance(known, typed) <= typed.Length / LettersForAMistake;

    /// <summary>Returns the known word that is most similar to the typed one; null if none is similar.</summary>
    public static string? FindNearest(IEnumerable<string> known, string typed) =>
        known.Where(word => IsNear(word, typed)).MinBy(word => Distance(word, typed));

    // The Levenshtein distance, computed row by row.
    private static int Distance(string one, string other)
    {
        var row = Enumerable.Range(0, other.Length + 1).ToArray();
        for (var i = 0; i < one.Length; i++)
        {
            var diagonal = row[0]++;
            for (var j = 0; j < other.Length; j++)
            {
                var changed = diagonal + (one[i] == other[j] ? 0 : 1);
                diagonal = row[j + 1];
                row[j + 1] = Math.Min(changed, Math.Min(row[j], diagonal) + 1);
            }
        }

        return row[^1];
    }
}
