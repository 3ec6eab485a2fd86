using System.Globalization;

namespace Sampan.Cli.KeyValues;

/// <summary>Counts keys, and shows each second how many there are. Any thread.</summary>
internal sealed class KeyProgress
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly TextWriter _output;
    private readonly long _total;
    private readonly TimeProvider _time;
    private readonly long _begun;

    // Guards the number of keys, which many writes increase.
    private readonly Lock _gate = new();
    private long _keys;

    /// <summary>Begins to count. The total is 0 if it is not known.</summary>
    public KeyProgress(TextWriter output, long total, TimeProvider time)
    {
        _output = output;
        _total = total;
        _time = time;
        _begun = time.GetTimestamp();
    }

    /// <summary>The number of keys.</summary>
    public long Keys
    {
        get
        {
            lock (_gate)
            {
                return _keys;
            }
        }
    }

    /// <summary>Returns a number of keys as text.</summary>
    public static string Count(long keys) =>
        string.Create(CultureInfo.InvariantCulture, $"{keys:N0} {(keys == 1 ? "key" : "keys")}");

    /// <summary>Counts a key.</summary>
    public void Add()
    {
        lock (_gate)
        {
            _keys++;
        }
    }

    /// <summary>Shows the progress until the work has ended.</summary>
    public async Task ShowAsync(Task work)
    {
        using var ended = new CancellationTokenSource();
        while (await Task.WhenAny(work, Task.Delay(_interval, _time, ended.Token)) != work)
        {
            var total = _total > 0 ? string.Create(CultureInfo.InvariantCulture, $" of {_total:N0}") : string.Empty;
            await _output.WriteLineAsync($"{Count(Keys)}{total}, {Rate}");
        }

        await ended.CancelAsync();
        await work;
    }

    /// <summary>Returns the number of keys and the rate.</summary>
    public override string ToString() => $"{Count(Keys)}, {Rate}";

    private string Rate => string.Create(
        CultureInfo.InvariantCulture,
        $"{Keys / Math.Max(0.001, _time.GetElapsedTime(_begun).TotalSeconds):N0} per second");
}
