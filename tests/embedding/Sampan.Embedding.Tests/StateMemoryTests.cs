using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Testing;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a store refuses commands before its state no longer fits, and only because of its state.</summary>
public sealed class StateMemoryTests : IHeap
{
    private const long MiB = 1024 * 1024;

    private long _keptBytes;

    [Theory]
    [InlineData(100, 30, 0)]
    [InlineData(180, 50, 1)]
    [InlineData(230, 70, 2)]
    [InlineData(380, 5, 0)]
    public void The_state_and_its_snapshot_must_fit(long heapMiB, long jsonMiB, int level)
    {
        var warnings = new List<string>();
        var memory = new StateMemory(this, new ManualTime(), warnings.Add);
        _keptBytes = heapMiB * MiB;
        memory.Update(jsonMiB * MiB, jsonMiB * MiB, commandBytes: 0);
        memory.Update(jsonMiB * MiB, jsonMiB * MiB, commandBytes: 0);
        Assert.Equal((level > 0, level > 1), (memory.Warning is not null, memory.Refusal is not null));
        Assert.Equal(Math.Min(level, 1), warnings.Count);
    }

    [Fact]
    public void Growth_since_the_last_check_counts_as_far_as_commands_explain_it()
    {
        var memory = new StateMemory(this, new ManualTime(), _ => { });
        memory.Update(1000, 1000, commandBytes: 0);
        _keptBytes = 250 * MiB;
        memory.Update(1000, 1000, commandBytes: MiB);
        Assert.Null(memory.Warning);
        memory.Update(1000, 1000, commandBytes: 80 * MiB);
        Assert.Contains("Restart it with more memory", memory.Refusal);
    }

    [Fact]
    public void A_growing_heap_asks_for_the_sizes_once_for_each_step()
    {
        var memory = new StateMemory(this, new ManualTime(), _ => { });
        int[] heapsMiB = [50, 110, 120, 60, 125, 140];
        Assert.Equal([110, 140], heapsMiB.Where(NeedsSizes));

        bool NeedsSizes(int heapMiB)
        {
            _keptBytes = heapMiB * MiB;
            memory.Update(1000, 1000, commandBytes: 0);
            return memory.NeedsSizes;
        }
    }

    (long LimitBytes, long UsedBytes, long KeptBytes) IHeap.Read() => (400 * MiB, _keptBytes, _keptBytes);

    void IHeap.Collect() => Assert.Fail("The size is current.");
}
