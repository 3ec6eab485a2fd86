using System.Globalization;
using Sampan.Storage.Tests.Log;
using Sampan.Storage.Tests.Snapshots;

namespace Sampan.Storage.Tests;

/// <summary>Tests that every numbered row of the start matrix in tests/starts.md has a test.</summary>
public sealed class StartMatrixRowsTests
{
    [Fact]
    public void Rows_of_log_and_snapshots_are_tests()
    {
        var root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root, "tests", "starts.md")))
        {
            root = Path.GetDirectoryName(root) ?? throw new DirectoryNotFoundException("tests/starts.md");
        }

        var rows = RowsOf(File.ReadLines(Path.Combine(root, "tests", "starts.md"))).ToList();
        Assert.Equal(Enumerable.Range(1, rows.Count), rows);
        var tests = ((Type[])[typeof(LogStartMatrixSuite), typeof(StartMatrixSuite)])
            .SelectMany(type => type.GetMethods())
            .Where(method => method.Name.StartsWith("Row_", StringComparison.Ordinal))
            .Select(method => int.Parse(method.Name.AsSpan(4, 2), CultureInfo.InvariantCulture))
            .ToHashSet();
        // The tests in Sampan.Store.Tests cover the rows about complete replicas.
        Assert.Equal(rows.Where(row => row <= 21), tests.Order());
    }

    // The numbers in the first column of all tables in which it has the heading "row".
    private static IEnumerable<int> RowsOf(IEnumerable<string> lines)
    {
        var isMatrix = false;
        foreach (var line in lines)
        {
            var isHeading = line.StartsWith("| row |", StringComparison.Ordinal);
            isMatrix = isHeading || (isMatrix && line.StartsWith('|'));
            if (isMatrix && int.TryParse(line.Split('|')[1], CultureInfo.InvariantCulture, out var row))
            {
                yield return row;
            }
        }
    }
}
