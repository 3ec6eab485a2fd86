namespace Sampan.Grpc.Responses;

/// <summary>
/// Limits the memory of all responses of a server, from their reservation until their clients have accepted them, and
/// closes stalled connections whose bytes others need. Thread-safe. See <c>docs/internals/rpc.md</c>.
/// </summary>
/// <param name="totalBytes">The size of the budget.</param>
/// <param name="time">The clock.</param>
internal sealed class ResponseBudget(long totalBytes, TimeProvider time)
{
    /// <summary>The size of the budget if there is enough memory.</summary>
    public const long TotalBytesMax = 1L << 30;

    // Time is counted in ticks, so that a pause of this process does not make its clients look stalled.
    private const int EstimateTicks = 10;
    private const int StalledTicks = 20;
    private const int StalledTicksIfExceeded = 3;
    private const int WaitTicks = 70;

    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(100);

    private readonly ResponseRules _rules = new(totalBytes);

    // Guards all fields below, and the state of leases and clients. No other lock is taken, except that of the clock.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ResponseClient> _clients = new(StringComparer.Ordinal);
    private readonly List<ResponseClient> _waiting = [];
    private readonly Dictionary<ResponseLease, long> _estimateTicks = [];
    private long _heldBytes;
    private long _sizeBytes;
    private long _peakBytes;
    private long _ticks;
    private ITimer? _timer;

    /// <summary>The size of the largest response.</summary>
    public long ResponseBytesMax { get; init; } = long.MaxValue;

    /// <summary>Returns the largest total size that the responses have had since the previous call.</summary>
    public long TakePeakBytes()
    {
        lock (_gate)
        {
            var peak = _peakBytes;
            _peakBytes = _sizeBytes;
            return peak;
        }
    }

    internal bool TryReserve(ResponseLease lease, long sizeBytes, ResponseKind kind)
    {
        lock (_gate)
        {
            return TryTake(lease, new ResponseWant(sizeBytes, kind, IsEstimate: false));
        }
    }

    internal ValueTask<bool> ReserveAsync(ResponseLease lease, ResponseWant want, CancellationToken cancellation)
    {
        ResponseWait wait;
        lock (_gate)
        {
            if (lease.IsDisposed)
            {
                return new(false);
            }

            if (TryTake(lease, want))
            {
                return new(true);
            }

            // A lease that kept its bytes while it waits could wait for other such leases forever.
            Set(lease, sizeBytes: 0, isSending: false);
            var client = ClientOf(lease);
            if (client.Waiting.Count == 0)
            {
                _waiting.Add(client);
            }

            lease.Wait = wait = new ResponseWait(want, client.Waiting.AddLast(lease), _ticks);
            Settle();
        }

        return WaitAsync(lease, wait, cancellation);
    }

    internal void Count(ResponseLease lease, long sizeBytes, bool isSending)
    {
        lock (_gate)
        {
            if (!lease.IsDisposed)
            {
                Set(lease, sizeBytes, isSending);
                Settle();
            }
        }
    }

    internal void NoteAccepted(ResponseLease lease, long bytes)
    {
        lock (_gate)
        {
            lease.Client?.AcceptedBytes += bytes;
        }
    }

    internal void End(ResponseLease lease)
    {
        lock (_gate)
        {
            lease.IsDisposed = true;
            if (lease.Client is not { } client)
            {
                return;
            }

            EndWait(lease, isGranted: false);
            client.AcceptedBytes += lease.IsSending ? lease.SizeBytes : 0;
            Set(lease, sizeBytes: 0, isSending: false);
            lease.Client = null;
            if (--client.Leases == 0)
            {
                _clients.Remove(lease.ConnectionId);
            }

            Settle();
        }
    }

    private async ValueTask<bool> WaitAsync(ResponseLease lease, ResponseWait wait, CancellationToken cancellation)
    {
        try
        {
            return await wait.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (_gate)
            {
                EndWait(lease, isGranted: false);
                Settle();
            }

            throw;
        }
    }

    // The caller holds the lock, here and in all methods below except Tick.
    private bool TryTake(ResponseLease lease, ResponseWant want)
    {
        if (lease.IsDisposed)
        {
            return false;
        }

        var isSmall = want.SizeBytes <= ResponseLease.SmallBytes;
        if (isSmall && lease.Client is null)
        {
            return true;
        }

        var more = _rules.ChargeOf(want.SizeBytes) - lease.ChargedBytes;
        if (!isSmall && more > 0
            && !_rules.Admits(more, want.Kind, (ClientOf(lease).HeldBytes, _heldBytes), isNext: _waiting.Count == 0))
        {
            return false;
        }

        Take(lease, want);
        Settle();
        return true;
    }

    private void Take(ResponseLease lease, ResponseWant want)
    {
        Set(lease, want.SizeBytes, isSending: false);
        if (want.IsEstimate)
        {
            _estimateTicks[lease] = _ticks;
        }
    }

    private void Set(ResponseLease lease, long sizeBytes, bool isSending)
    {
        var client = ClientOf(lease);
        var more = _rules.ChargeOf(sizeBytes) - lease.ChargedBytes;
        lease.ChargedBytes += more;
        client.HeldBytes += more;
        _heldBytes += more;

        _sizeBytes += sizeBytes - lease.SizeBytes;
        _peakBytes = Math.Max(_peakBytes, _sizeBytes);
        lease.SizeBytes = sizeBytes;

        client.Sending += (isSending ? 1 : 0) - (lease.IsSending ? 1 : 0);
        lease.IsSending = isSending;
        if (_estimateTicks.Count > 0)
        {
            _estimateTicks.Remove(lease);
        }
    }

    private ResponseClient ClientOf(ResponseLease lease)
    {
        if (lease.Client is { } known)
        {
            return known;
        }

        if (!_clients.TryGetValue(lease.ConnectionId, out var client))
        {
            _clients[lease.ConnectionId] = client = new ResponseClient(lease.Connection);
        }

        client.Leases++;
        return lease.Client = client;
    }

    // Serves the waiting leases, and keeps the timer running while the budget is short.
    private void Settle()
    {
        while (FindNext() is { } lease)
        {
            EndWait(lease, isGranted: true);
        }

        if (_waiting.Count > 0 || _heldBytes > totalBytes)
        {
            _timer ??= time.CreateTimer(_ => Tick(), state: null, _tick, Timeout.InfiniteTimeSpan);
        }
    }

    private ResponseLease? FindNext()
    {
        ResponseClient? least = null;
        foreach (var client in _waiting)
        {
            if (FindAdmitted(client, isNext: false) is { } modest)
            {
                return modest;
            }

            if (least is null || client.HeldBytes < least.HeldBytes)
            {
                least = client;
            }
        }

        return least is null ? null : FindAdmitted(least, isNext: true);
    }

    private ResponseLease? FindAdmitted(ResponseClient client, bool isNext) =>
        client.Waiting.First?.Value is { Wait.Want: var want } first
        && _rules.Admits(_rules.ChargeOf(want.SizeBytes), want.Kind, (client.HeldBytes, _heldBytes), isNext)
            ? first
            : null;

    private void EndWait(ResponseLease lease, bool isGranted)
    {
        if (lease is not { Wait: { } wait, Client: { } client })
        {
            return;
        }

        lease.Wait = null;
        client.Waiting.Remove(wait.Place);
        if (client.Waiting.Count == 0)
        {
            _waiting.Remove(client);
        }

        if (isGranted)
        {
            Take(lease, wait.Want);
        }

        wait.SetResult(isGranted);
    }

    private void Tick()
    {
        List<ResponseClient> closed;
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
            _ticks++;
            foreach (var (lease, _) in _estimateTicks.Where(one => _ticks - one.Value >= EstimateTicks).ToList())
            {
                Set(lease, sizeBytes: 0, isSending: false);
            }

            foreach (var lease in _waiting.SelectMany(client => client.Waiting).Where(HasWaitedTooLong).ToList())
            {
                EndWait(lease, isGranted: false);
            }

            Settle();
            closed = FindStalled();
        }

        closed.ForEach(client => client.Connection?.Abort());
    }

    private bool HasWaitedTooLong(ResponseLease lease) =>
        lease.Wait is { Want.Kind: ResponseKind.Read or ResponseKind.Write } wait
        && _ticks - wait.BeginTick >= WaitTicks;

    // Returns the connections that must be closed.
    private List<ResponseClient> FindStalled()
    {
        foreach (var client in _clients.Values)
        {
            client.Tick();
        }

        var ticks = _heldBytes / 2 > totalBytes ? StalledTicksIfExceeded : StalledTicks;
        var stalled = _clients.Values.Where(client => client.SlowTicks >= ticks).ToList();
        var isAnotherWaiting =
            _waiting.Exists(client => client.SlowTicks < ticks && !_rules.HasItsShare(client.HeldBytes));
        if (!_rules.Closes(stalled.Sum(client => client.HeldBytes), _heldBytes, isAnotherWaiting))
        {
            return [];
        }

        var most = stalled.Select(client => client.HeldBytes).DefaultIfEmpty().Max();
        return stalled.FindAll(client => client.HeldBytes >= most / 2);
    }
}
