using System.Globalization;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: a program with an embedded store works on Windows, here in Wine.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "wine")]
public sealed class WindowsTests(SamplePackages packages, Wine wine) : IClassFixture<Wine>
{
    [WineFact]
    public async Task The_counter_counts_and_keeps_its_sum()
    {
        var folder = SamplePackages.CopyOf("Counter", packages.NewFolder());
        await packages.BuildAsync(
            folder, "publish", "-c", "Release", "-r", "win-x64", "--self-contained", "-o", "out");
        var program = Path.Combine(folder, "out", "Counter.exe");
        var url = $"http://127.0.0.1:{Ports.Take(1).Single().ToString(CultureInfo.InvariantCulture)}";
        using var http = new HttpClient();
        for (var run = 1; run <= 2; run++)
        {
            using var counter = wine.Start(program, "--urls", url, "--Sampan:RequestTimeout=1m");
            await counter.LineAsync("Application started");
            using var answer = await counter.WhileRunningAsync(http.PostAsync($"{url}/5", content: null));
            Assert.Equal($"{5 * run}", await answer.Content.ReadAsStringAsync());
            counter.Kill();
        }
    }
}
