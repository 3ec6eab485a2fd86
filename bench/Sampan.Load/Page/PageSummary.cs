using System.Globalization;
using static Sampan.Load.Page.MarkdownPage;

namespace Sampan.Load.Page;

/// <summary>Derives the summaries from the tables that compare Sampan with its peers.</summary>
internal static class PageSummary
{
    private const string Slower = "## Where Sampan is slower", Performance = "## Performance";

    /// <summary>Lists each comparison that Sampan loses, and updates the rows that the README has chosen.</summary>
    public static void Write(MarkdownPage page, IEnumerable<string> commands, MarkdownPage readme)
    {
        Pair[] pairs = [.. commands.Select(page.TableAfter).SelectMany(ReadPairs)];
        var lost =
            from pair in pairs
            from column in (string[])["Per second", "p99, ms", "CPU, µs"]
            where pair.IsLost(column)
            select RowOf(pair.Peer[0], pair.Peer[1], column, pair.Of(pair.Own, column), pair.Of(pair.Peer, column));
        page.Replace(Slower, [.. page.TableAfter(Slower)[..2], .. lost]);

        // Such a row has the part, the workload, the peer, Sampan's rate and the ratio.
        var chosen = readme.TableAfter(Performance);
        var rows =
            from cells in chosen[2..].Select(CellsOf)
            let pair = Array.Find(pairs, one => (one.Peer[0], one.Peer[1]) == (cells[1], cells[2].TrimEnd('¹')))
            select RowOf([.. cells[..3], pair?.Own[2] ?? "not measured", pair?.Peer[^1] ?? string.Empty]);
        readme.Replace(Performance, [.. chosen[..2], .. rows]);
    }

    private static IEnumerable<Pair> ReadPairs(string[] table) =>
        from own in table[2..].Select(CellsOf)
        from peer in table[2..].Select(CellsOf)
        where own[1] is "Sampan" && peer[1] is not "Sampan" && string.Equals(own[0], peer[0], StringComparison.Ordinal)
        select new Pair(CellsOf(table[0]), own, peer);

    private sealed record Pair(string[] Columns, string[] Own, string[] Peer)
    {
        public string Of(string[] row, string column) => row[Array.IndexOf(Columns, column)];

        // The ratio is rounded, so that two systems at a fixed rate count as equal.
        public bool IsLost(string column) => column is "Per second"
            ? NumberOf(Peer, "Ratio") < 1
            : NumberOf(Own, column) > NumberOf(Peer, column);

        private double NumberOf(string[] row, string column) =>
            double.Parse(Of(row, column), CultureInfo.InvariantCulture);
    }
}
