using Sampan.Server.Stores;

namespace Sampan.Server.Tests.Stores;

/// <summary>Purpose: the heap of a member stays close to its live data, without needless collections.</summary>
public sealed class HeapPacerTests
{
    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(8, 24, 0)]
    [InlineData(8, 25, 1)]
    [InlineData(1000, 1250, 0)]
    [InlineData(1000, 1251, 1)]
    public async Task A_heap_that_has_grown_is_collected_once(long keptMiB, long survivedMiB, int collections)
    {
        var memory = new FakeMemory { KeptBytes = keptMiB << 20, SurvivedBytes = survivedMiB << 20 };
        var pacer = new HeapPacer(memory);
        await pacer.CheckAsync(CancellationToken.None);
        await pacer.CheckAsync(CancellationToken.None);
        Assert.Equal((collections, 0), (memory.Collections, memory.Compactions));
    }
}
