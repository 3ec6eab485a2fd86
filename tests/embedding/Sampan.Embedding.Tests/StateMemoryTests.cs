using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Testing;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a store refuses commands before its state no longer fits, and only because of its state.</summary>
public sealed class StateMemoryTests : IHeap
{
    private const long MiB = 1024 * 1024;

    private long _usedBytes;

    [Theory]
    [InlineData(100, 30, 0)]
    [InlineData(180, 50, 1)]
    [InlineData(230, 70, 2)]
    [InlineData(0, 0, 0)]
    public void The_state_and_its_snapshot_must_fit_whatever_else_fills_the_heap(
        long objectMiB, long jsonMiB, int level)
    {
        var warnings = new List<string>();
        var memory = new StateMemory(this, new ManualTime(), warnings.Add);
        _usedBytes = 390 * MiB;
        memory.Update(objectMiB * MiB, jsonMiB * MiB);
        memory.Update(objectMiB * MiB, jsonMiB * MiB);
        Assert.Equal((level > 0, level > 1), (memory.Warning is not null, memory.Refusal is not null));
        Assert.Equal(Math.Min(level, 1), warnings.Count);
    }

    [Fact]
    public void A_growing_heap_asks_for_the_sizes_once_for_each_step()
    {
        var memory = new StateMemory(this, new ManualTime(), _ => { });
        int[] heapsMiB = [50, 110, 120, 60, 125, 140];
        Assert.Equal([110, 140], heapsMiB.Where(NeedsSizes));

        bool NeedsSizes(int heapMiB)
        {
            _usedBytes = heapMiB * MiB;
            return memory.Update(1000, 1000);
        }
    }

    (long LimitBytes, long UsedBytes) IHeap.Read() => (400 * MiB, _usedBytes);
}
