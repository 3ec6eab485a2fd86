using Sampan.Connections;

namespace Sampan.Limits.Counts;

/// <summary>
/// The time by which permits end. Instances must agree on it, so it follows the members' clocks, and ignores steps of
/// the local one. Any thread.
/// </summary>
internal sealed class QuotaClock(EtcdConnection connection)
{
    // The members report whole seconds, so a synchronized local clock is more precise.
    private static readonly TimeSpan _tolerance = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(5);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private DateTimeOffset _time = connection.Time.GetUtcNow();
    private long _timestamp = connection.Time.GetTimestamp();

    /// <summary>Completes after the first comparison.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The time, in Unix milliseconds.</summary>
    public long Now
    {
        get
        {
            lock (_gate)
            {
                return (_time + connection.Time.GetElapsedTime(_timestamp)).ToUnixTimeMilliseconds();
            }
        }
    }

    /// <summary>Compares the clocks until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var time = connection.Time;
        while (true)
        {
            var ahead = await ServerClocks.CompareAsync(connection, time, stop).ConfigureAwait(false);
            if (ahead is { } known)
            {
                var error = known.Duration() > _tolerance ? known : TimeSpan.Zero;
                lock (_gate)
                {
                    _time = time.GetUtcNow() - error;
                    _timestamp = time.GetTimestamp();
                }
            }

            _ready.TrySetResult();
            await Task.Delay(_interval, time, stop).ConfigureAwait(false);
        }
    }
}
