using Sampan.TestSupport;

namespace Sampan.Server.Gateways.Tests;

/// <summary>
/// The examples of <c>docs/operate/discovery-gateways.md</c>, so that they are tested as users copy them.
/// </summary>
internal static class DiscoveryPage
{
    /// <summary>
    /// Returns the first example in a language, with other addresses than those in the text. Each must occur.
    /// </summary>
    public static async Task<string> ReadAsync(string language, params (string Old, string New)[] replaced)
    {
        var page = await File.ReadAllTextAsync(
            Path.Combine(RepositoryRoot.Path, "docs/operate/discovery-gateways.md"));
        var example = page.Split($"```{language}\n")[1].Split("```")[0];
        foreach (var (old, next) in replaced)
        {
            Assert.Contains(old, example, StringComparison.Ordinal);
            example = example.Replace(old, next, StringComparison.Ordinal);
        }

        return example;
    }
}
