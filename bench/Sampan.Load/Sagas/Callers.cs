using System.Globalization;
using Sampan.Io;

namespace Sampan.Load.Sagas;

/// <summary>Callers that each make one call after the other.</summary>
/// <param name="Count">The number of calls that ended.</param>
/// <param name="Seconds">How long they took.</param>
/// <param name="P99">The 99th percentile of their time in milliseconds.</param>
internal sealed record Callers(int Count, double Seconds, double P99)
{
    private static readonly BootTimeProvider _time = new();

    /// <summary>The calls in a second.</summary>
    public double Rate => Count / Seconds;

    /// <summary>Makes calls until the time is over.</summary>
    public static async Task<Callers> RunAsync(int callers, TimeSpan duration, Func<int, Task> call)
    {
        var begun = _time.GetTimestamp();
        var times = await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            var own = new List<double>();
            while (_time.GetElapsedTime(begun) < duration)
            {
                var started = _time.GetTimestamp();
                await call(caller);
                own.Add(_time.GetElapsedTime(started).TotalMilliseconds);
            }

            return own;
        }));
        var sorted = times.SelectMany(own => own).Order().ToArray();
        return new Callers(sorted.Length, _time.GetElapsedTime(begun).TotalSeconds, sorted[sorted.Length * 99 / 100]);
    }

    /// <summary>Reads the result of another process.</summary>
    public static Callers Parse(string? line) => line?.Split(' ') is [var count, var seconds, var p99]
        ? new Callers(
            int.Parse(count, CultureInfo.InvariantCulture),
            double.Parse(seconds, CultureInfo.InvariantCulture),
            double.Parse(p99, CultureInfo.InvariantCulture))
        : throw new InvalidOperationException($"the program answered \"{line}\"");

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Count} {Seconds} {P99}");
}
