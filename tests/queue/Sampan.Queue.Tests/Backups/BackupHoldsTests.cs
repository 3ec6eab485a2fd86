using Sampan.Queue.Backups;
using Sampan.Testing;

namespace Sampan.Queue.Tests.Backups;

/// <summary>Purpose: a backup reorders no writes, and one that has crashed blocks nothing for long.</summary>
public sealed class BackupHoldsTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Writes_continue_in_their_order_when_a_pause_ends_or_expires(bool isEnded)
    {
        var (time, order) = (new ManualTime(), new List<int>());
        var holds = new BackupHolds(time);
        await AskAsync(pauseSeconds: 1);
        var writes = Task.WhenAll(Enumerable.Range(0, 1000).Select(number => WriteAsync(holds, order, number)));
        Assert.Empty(order);
        time.Advance(TimeSpan.FromSeconds(isEnded ? 0 : 1));
        await (isEnded ? AskAsync(pauseSeconds: 0) : Task.CompletedTask);
        await writes;
        Assert.Equal(Enumerable.Range(0, 1000), order);
        Assert.True(holds.KeepsFiles);
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.False(holds.KeepsFiles);

        async Task AskAsync(int pauseSeconds)
        {
            await holds.AnswerAsync(new Base.ByteReader(BackupHolds.Encode(7, true, pauseSeconds)));
        }
    }

    private static async Task WriteAsync(BackupHolds holds, List<int> order, int number)
    {
        using var write = await holds.BeginWriteAsync().ConfigureAwait(false);
        order.Add(number);
    }
}
