using Sampan.Model;
using Sampan.Queue.Hosting;
using Sampan.Testing;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: large batches wait at the entrance, but not for a slow network or for a broken region.</summary>
public sealed class BulkAdmissionTests
{
    private readonly ManualTime _time = new();
    private readonly BulkAdmission _admission;
    private readonly ulong _otherWrites;

    public BulkAdmissionTests()
    {
        _admission = new BulkAdmission(() => _otherWrites, _time);
        Begin(region: 1);
        _otherWrites = 1;
        _time.Advance(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task Nothing_waits_after_the_other_parts_have_stopped_writing()
    {
        Assert.False(await RunTwoAsync(TimeSpan.Zero));
        _time.Advance(TimeSpan.FromSeconds(5));

        Assert.All(Enumerable.Range(0, 50), _ => Assert.True(Begin(region: 1).Begun.IsCompleted));
    }

    [Fact]
    public async Task A_large_write_waits_for_the_previous_one_and_a_small_one_does_not()
    {
        var (first, second, small) = (Begin(region: 1), Begin(region: 2), Begin(region: 2, bytes: 1000));
        Assert.Equal([true, false, true], new[] { first, second, small }.Select(one => one.Begun.IsCompleted));

        first.Result.SetResult(false);
        await second.Begun;
    }

    [Fact]
    public async Task The_window_grows_while_writes_do_not_become_slower_and_shrinks_when_they_do()
    {
        for (var round = 0; round < 4; round++)
        {
            await RunTwoAsync(TimeSpan.FromMilliseconds(40));
        }

        Assert.True(await RunTwoAsync(TimeSpan.FromMilliseconds(200)));

        // A write that has waited in the log keeps its share for that time again.
        var (next, last) = (Begin(region: 1), Begin(region: 1));
        Assert.False(next.Begun.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(400));
        await next.Begun;
        Assert.False(last.Begun.IsCompleted);
    }

    [Fact]
    public async Task A_region_that_does_not_commit_delays_the_others_only_once()
    {
        Write[] stuck = [Begin(region: 1), Begin(region: 1), Begin(region: 1)];
        var other = Begin(region: 2);

        _time.Advance(TimeSpan.FromMilliseconds(500));

        await other.Begun;
        Assert.DoesNotContain(stuck, write => write.Ended.IsCompleted);
    }

    // Returns whether both writes were admitted at once.
    private async Task<bool> RunTwoAsync(TimeSpan duration)
    {
        Write[] writes = [Begin(region: 1), Begin(region: 1)];
        var areTogether = writes[1].Begun.IsCompleted;
        foreach (var write in writes)
        {
            await write.Begun;
            _time.Advance(duration);
            write.Result.SetResult(true);
            await write.Ended;
        }

        return areTogether;
    }

    private Write Begin(ulong region, long bytes = 1 << 20)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var result = new TaskCompletionSource<bool>();
        return new(begun.Task, result, _admission.RunAsync(new GroupId(region), bytes, () =>
        {
            begun.SetResult();
            return result.Task;
        }));
    }

    private sealed record Write(Task Begun, TaskCompletionSource<bool> Result, Task Ended);
}
