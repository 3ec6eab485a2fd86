using Sampan.TestSupport;

namespace Sampan.Hosting.Tests;

/// <summary>Loopback ports for the stores of a cluster.</summary>
internal static class FreePorts
{
    /// <summary>Returns settings with the addresses of stores from 1 on.</summary>
    public static (string Name, string? Value)[] Take(int count) =>
        [.. Ports.Take(count).Select((port, index) => ($"Stores:{index + 1}", (string?)$"127.0.0.1:{port}"))];

    /// <summary>Returns the same settings for stores that are all founders.</summary>
    public static (string Name, string? Value)[] TakeFounders(int count) =>
        [.. Take(count), ("Founders", string.Join(',', Enumerable.Range(1, count)))];
}
