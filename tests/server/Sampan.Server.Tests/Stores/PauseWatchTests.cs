using Sampan.Server.Stores;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Stores;

/// <summary>Purpose: the log names a long pause of the process, and its cause.</summary>
public sealed class PauseWatchTests
{
    [Fact]
    public async Task A_long_garbage_collection_is_named()
    {
        var line = Assert.Single(await LinesAsync(pauseMilliseconds: 1700, collectingMilliseconds: 1600));
        Assert.Contains("for 1600 ms", line, StringComparison.Ordinal);
        Assert.Contains("timeout is 1000 ms", line, StringComparison.Ordinal);
        TroubleshootingPage.Explains("garbage collection paused this member", "Reserve", line);
    }

    [Fact]
    public async Task Another_pause_is_not_blamed_on_garbage_collection()
    {
        var line = Assert.Single(await LinesAsync(pauseMilliseconds: 500, collectingMilliseconds: 20));
        Assert.Contains("for 500 ms", line, StringComparison.Ordinal);
        TroubleshootingPage.Explains("this member did not run", "Reserve", line);
    }

    [Fact]
    public async Task A_short_pause_is_not_logged() =>
        Assert.Empty(await LinesAsync(pauseMilliseconds: 499, collectingMilliseconds: 499));

    private static async Task<IReadOnlyList<string>> LinesAsync(int pauseMilliseconds, int collectingMilliseconds)
    {
        using var log = new LogLines();
        var (memory, time) = (new FakeMemory { TotalPauses = TimeSpan.FromMinutes(1) }, new ManualTime());
        var watch = new PauseWatch(memory, TimeSpan.FromSeconds(1), time, log);
        time.Advance(TimeSpan.FromMilliseconds(pauseMilliseconds));
        memory.TotalPauses += TimeSpan.FromMilliseconds(collectingMilliseconds);
        for (var check = 0; check < 2; check++)
        {
            time.Advance(PauseWatch.Interval);
            await watch.CheckAsync(CancellationToken.None);
        }

        return log.All;
    }
}
