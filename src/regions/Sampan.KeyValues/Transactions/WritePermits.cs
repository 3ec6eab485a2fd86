using Sampan.Base;
using Sampan.Routing;

namespace Sampan.Transactions;

/// <summary>
/// Limits how many writes across regions a client attempts at once, for each key that has refused one and in all. The
/// others wait here, the oldest first. Otherwise hundreds would poll a busy key, and an overload would let all of them
/// miss their deadlines. Correctness does not depend on this. Any thread.
/// </summary>
internal sealed class WritePermits(IRegionDirectory directory, TimeProvider time)
{
    private const int WidthMax = 512;

    // A get with views has up to 32 reads in progress, and a region keeps only so many snapshots.
    private const int GetsMax = 16;

    // Each addition that succeeds makes room for so many more, until the key refuses one again.
    private const int Growth = 3;

    // An attempt that takes longer may wait for an unavailable region, which the next write does not need.
    private static readonly TimeSpan _permitMax = TimeSpan.FromMilliseconds(500);

    // Guards the lines. That of a key exists while a write is in it.
    private readonly Lock _gate = new();
    private readonly Dictionary<Bytes, Line> _byKey = [];
    private readonly Line _all = new(key: null) { Width = WidthMax };
    private readonly Line _gets = new(key: null) { Width = GetsMax };

    /// <summary>Returns the first of these keys for which writes need permits; null if there is none.</summary>
    public Bytes? FindBusy(IEnumerable<Bytes> keys)
    {
        lock (_gate)
        {
            return _byKey.Count == 0 ? default(Bytes?) : keys.Where(_byKey.ContainsKey).Cast<Bytes?>().FirstOrDefault();
        }
    }

    /// <summary>Waits for a permit at a key or, with null, among all writes. The caller must end it.</summary>
    public ValueTask<Permit> BeginAsync(Bytes? key, long startTicks)
    {
        lock (_gate)
        {
            var line = key is not { } some ? _all : _byKey.GetValueOrDefault(some) ?? (_byKey[some] = new(some));
            return EnterAsync(line, startTicks);
        }
    }

    /// <summary>The same for a get that freezes views, which is a write too.</summary>
    public ValueTask<Permit> BeginGetAsync()
    {
        lock (_gate)
        {
            return EnterAsync(_gets, time.GetTimestamp());
        }
    }

    /// <summary>The key of a permit has refused its write, so only one write at a time tries again.</summary>
    public void Narrow(Permit permit)
    {
        lock (_gate)
        {
            permit.Line?.Width = 1;
        }
    }

    /// <summary>Lets the next writes begin. More of them begin after an operation that can share the key.</summary>
    public void End(Permit permit, bool widens)
    {
        if (permit.Line is not { } line)
        {
            return;
        }

        lock (_gate)
        {
            line.Running -= permit.Period == line.Period ? 1 : 0;
            line.Width = Math.Min(line.Width + (widens ? Growth : 0), WidthMax);
            Admit(line);
        }
    }

    // The caller holds the lock.
    private ValueTask<Permit> EnterAsync(Line line, long startTicks)
    {
        if (line.Running < line.Width && line.Waiting.Count == 0)
        {
            line.Running++;
            return new(new Permit(line, line.Period));
        }

        var waiter = new Waiter();
        line.Waiting.Enqueue(waiter, startTicks);
        line.Timer ??= time.CreateTimer(_ => EndPeriod(line), state: null, _permitMax, _permitMax);
        return new(waiter.Task);
    }

    private void EndPeriod(Line line)
    {
        lock (_gate)
        {
            (line.Running, line.Period) = (0, line.Period + 1);
            Admit(line);
        }
    }

    // The caller holds the lock.
    private void Admit(Line line)
    {
        for (; line.Running < line.Width && line.Waiting.TryDequeue(out var waiter, out _); line.Running++)
        {
            waiter.Permit = new Permit(line, line.Period);
            directory.Post(waiter);
        }

        if (line.Waiting.Count == 0)
        {
            line.Timer?.Dispose();
            line.Timer = null;
        }

        if (line is { Key: { } key, Waiting.Count: 0 } && (line.Running == 0 || line.Width == WidthMax)
            && _byKey.GetValueOrDefault(key) == line)
        {
            _byKey.Remove(key);
        }
    }

    /// <summary>The permission for one attempt. The default value is none.</summary>
    internal readonly record struct Permit(Line? Line, long Period);

    /// <summary>The writes that need permits.</summary>
    internal sealed class Line(Bytes? key)
    {
        /// <summary>Their key; null for all writes, and for gets.</summary>
        public Bytes? Key => key;

        /// <summary>How many may run.</summary>
        public int Width { get; set; } = 1;

        /// <summary>How many of this period run.</summary>
        public int Running { get; set; }

        /// <summary>Rises when the running writes are forgotten.</summary>
        public long Period { get; set; }

        /// <summary>Runs while writes wait.</summary>
        public ITimer? Timer { get; set; }

        /// <summary>The writes that wait, by their start times.</summary>
        public PriorityQueue<Waiter, long> Waiting { get; } = new();
    }

    /// <summary>A write that waits.</summary>
    internal sealed class Waiter : TaskCompletionSource<Permit>, ICompletion
    {
        /// <summary>The permit that it has got.</summary>
        public Permit Permit { get; set; }

        /// <inheritdoc/>
        public void Complete() => SetResult(Permit);
    }
}
