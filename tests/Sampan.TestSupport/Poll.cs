using System.Runtime.CompilerServices;

namespace Sampan.TestSupport;

/// <summary>
/// Waits for a lasting state that no event announces. The pauses leave the CPU to the cluster, and a state that never
/// comes fails the test with the condition and the last value.
/// </summary>
public static class Poll
{
    private const int PauseMillisecondsMax = 20;

    // Only a cluster that hangs needs so long.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(5);

    /// <summary>Waits until a condition is true.</summary>
    public static Task UntilAsync(Func<bool> isTrue, [CallerArgumentExpression(nameof(isTrue))] string what = "") =>
        UntilAsync(() => Task.FromResult(isTrue()), what);

    /// <summary>Waits until a condition is true.</summary>
    public static Task UntilAsync(
        Func<Task<bool>> isTrue, [CallerArgumentExpression(nameof(isTrue))] string what = "") =>
        UntilAsync(isTrue, value => value, what: what);

    /// <summary>Reads a text until it contains a part, and returns that text.</summary>
    public static Task<string> UntilContainsAsync(string part, Func<Task<string>> read) =>
        UntilAsync(read, text => text.Contains(part, StringComparison.Ordinal), what: $"'{part}'");

    /// <summary>Reads a value until it is the expected one, and returns that value.</summary>
    public static async Task<T> UntilAsync<T>(
        Func<Task<T>> read,
        Func<T, bool> isExpected,
        Func<T, string>? describe = null,
        [CallerArgumentExpression(nameof(isExpected))] string what = "")
    {
        var time = TimeProvider.System;
        var begun = time.GetTimestamp();
        for (var pause = 1; ; pause = Math.Min(2 * pause, PauseMillisecondsMax))
        {
            var value = await read();
            if (isExpected(value))
            {
                return value;
            }

            if (time.GetElapsedTime(begun) > _limit)
            {
                Assert.Fail($"Waited {_limit} for {what}. The last value: {describe?.Invoke(value) ?? $"{value}"}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(pause), time, CancellationToken.None);
        }
    }
}
