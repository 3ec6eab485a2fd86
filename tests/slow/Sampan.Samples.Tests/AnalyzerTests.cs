using Xunit.Sdk;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the analyzer reaches an application through the packages that it references.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class AnalyzerTests(SamplePackages packages)
{
    [Fact]
    public async Task A_command_that_reads_the_clock_fails_the_build()
    {
        var folder = SamplePackages.CopyOf("Counter", packages.NewFolder());
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Touch.cs"),
            """
            record Touch : ICommand<Counter, long>
            {
                public long Apply(Counter state, CommandContext context) => state.Sum = DateTime.UtcNow.Ticks;
            }
            """);

        var failure = await Assert.ThrowsAsync<TrueException>(() => packages.BuildAsync(folder, "build"));

        Assert.Contains("Touch.cs(3,77): error SAMPAN001", failure.Message, StringComparison.Ordinal);
    }
}
