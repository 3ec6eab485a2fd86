namespace Sampan.TestSupport;

/// <summary>The commands of the kinds 6, 9 and 10, with which old logs of queue regions store a gap.</summary>
public static class StoredGaps
{
    /// <summary>Returns the command with this name in <c>tests/compatibility/queue-gaps.txt</c>.</summary>
    public static byte[] Read(string name) => Convert.FromHexString(
        File.ReadLines(Path.Combine(RepositoryRoot.Path, "tests/compatibility/queue-gaps.txt"))
            .Select(line => line.Split(' '))
            .Single(words => string.Equals(words[0], name, StringComparison.Ordinal))[1]);
}
