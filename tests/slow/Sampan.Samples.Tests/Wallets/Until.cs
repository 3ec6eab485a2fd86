namespace Sampan.Samples.Tests.Wallets;

/// <summary>Polls other processes, which send no events. The interval does not affect the results.</summary>
internal static class Until
{
    // Only a process that hangs needs so long.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(4);

    public static Task TrueAsync(string what, Func<Task<bool>> condition) => TrueAsync(() => what, condition);

    public static async Task TrueAsync(Func<string> what, Func<Task<bool>> condition)
    {
        var time = TimeProvider.System;
        var begun = time.GetTimestamp();
        while (!await condition())
        {
            Assert.True(time.GetElapsedTime(begun) < _limit, $"waited for {what()}");
            await Task.Delay(TimeSpan.FromMilliseconds(250), time, CancellationToken.None);
        }
    }
}
