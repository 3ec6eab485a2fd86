using Sampan.Server.Stores;

namespace Sampan.Server.Tests.Stores;

/// <summary>
/// Purpose: an idle process returns memory that it does not need, and a busy one never pauses for this.
/// </summary>
public sealed class IdleMemoryTests
{
    private const long MiB = 1 << 20;

    private readonly FakeMemory _memory = new() { AllocatedBytes = 100 * MiB };
    private readonly IdleMemory _idle;

    public IdleMemoryTests() => _idle = new IdleMemory(_memory, TimeSpan.FromSeconds(1));

    [Fact]
    public async Task A_store_that_was_busy_compacts_its_heap_once()
    {
        await RunAsync(seconds: 60, bytesPerSecond: 10 * MiB);
        Assert.Equal(0, _memory.Compactions);
        await RunAsync(seconds: 9, bytesPerSecond: 0);
        Assert.Equal(0, _memory.Compactions);
        await RunAsync(seconds: 60, bytesPerSecond: 100_000);
        Assert.Equal(1, _memory.Compactions);
        await RunAsync(seconds: 20, bytesPerSecond: 10 * MiB);
        await RunAsync(seconds: 11, bytesPerSecond: 0);
        Assert.Equal(2, _memory.Compactions);
    }

    [Fact]
    public async Task A_heap_that_would_take_long_is_not_compacted()
    {
        Assert.Equal(512, _idle.HeapBytesMax / MiB);
        _memory.AllocatedBytes = _idle.HeapBytesMax + 1;
        await RunAsync(seconds: 60, bytesPerSecond: 10 * MiB);
        await RunAsync(seconds: 60, bytesPerSecond: 0);
        Assert.Equal(0, _memory.Compactions);
    }

    [Fact]
    public async Task A_few_new_objects_are_no_reason()
    {
        await RunAsync(seconds: 9, bytesPerSecond: 10 * MiB);
        await RunAsync(seconds: 60, bytesPerSecond: 0);
        Assert.Equal(0, _memory.Compactions);
    }

    [Fact]
    public async Task An_idle_store_returns_native_memory_every_ten_seconds_whatever_its_heap_is()
    {
        _memory.AllocatedBytes = _idle.HeapBytesMax + 1;
        await RunAsync(seconds: 60, bytesPerSecond: 10 * MiB);
        await RunAsync(seconds: 9, bytesPerSecond: 0);
        Assert.Equal(0, _memory.Trims);
        await RunAsync(seconds: 21, bytesPerSecond: 0);
        Assert.Equal(3, _memory.Trims);
    }

    private async Task RunAsync(int seconds, long bytesPerSecond)
    {
        for (var i = 0; i < seconds; i++)
        {
            _memory.TotalAllocatedBytes += bytesPerSecond;
            await _idle.CheckAsync(CancellationToken.None);
        }
    }
}
