namespace Sampan.Load.Page;

/// <summary>A Markdown file whose tables are replaced.</summary>
internal sealed class MarkdownPage(string path)
{
    private readonly List<string> _lines = [.. File.ReadAllLines(path)];

    /// <summary>The lines.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Returns the cells of a row.</summary>
    public static string[] CellsOf(string row) => row.Split('|', StringSplitOptions.TrimEntries)[1..^1];

    /// <summary>Returns the row with these cells.</summary>
    public static string RowOf(params IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |";

    /// <summary>Returns the first table after a line, with its two lines of headings.</summary>
    public string[] TableAfter(string line) => [.. _lines.Skip(FindTable(line)).TakeWhile(row => row.StartsWith('|'))];

    /// <summary>Replaces the first table after a line, and saves the file.</summary>
    public void Replace(string line, string[] table)
    {
        var start = FindTable(line);
        _lines.RemoveRange(start, TableAfter(line).Length);
        _lines.InsertRange(start, table);
        File.WriteAllLines(path, _lines);
    }

    private int FindTable(string line) =>
        _lines.IndexOf(line) is >= 0 and var at
        && _lines.FindIndex(at, row => row.StartsWith('|')) is >= 0 and var start
            ? start
            : throw new InvalidDataException($"{path} has no table after the line '{line}'.");
}
