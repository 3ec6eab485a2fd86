namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>
/// Lets a window of writes into a store. The others wait here, where they can still be refused without an effect, and
/// their connections take turns. Thread-safe. See <c>docs/internals/rpc.md</c>.
/// </summary>
/// <param name="memory">Limits the waiting writes of all gates.</param>
/// <param name="time">The clock.</param>
/// <param name="targetMilliseconds">How long a write may take behind the gate, unless the store is slower.</param>
internal sealed class WriteGate(WaitingMemory memory, TimeProvider time, int targetMilliseconds = 60)
{
    /// <summary>What the client is told if a write is refused.</summary>
    public const string Refusal = "too many requests are waiting on this member";

    /// <summary>The limit for the waiting writes of all gates if there is enough memory.</summary>
    public const long WaitingBytesMax = 256L << 20;

    // What a write costs the store in addition to its bytes, and the memory of its call.
    private const int WriteBytes = 1024;
    private const int CallBytes = 8 * 1024;

    // Large writes overlap too.
    private const int RunningMin = 4;

    private static readonly TimeSpan _stuckMin = TimeSpan.FromSeconds(1);

    // Guards all fields below and the state of tickets. Only the locks of the memory and the clock are taken inside it.
    private readonly Lock _gate = new();
    private readonly WriteWindow _window = new(TimeSpan.FromMilliseconds(targetMilliseconds));
    private readonly LinkedList<WriteTicket> _running = [];
    private readonly Dictionary<string, LinkedListNode<Line>> _lines = new(StringComparer.Ordinal);
    private readonly LinkedList<Line> _turns = [];

    // The connections with a recent refusal, and its tick.
    private readonly Dictionary<string, long> _flooding = new(StringComparer.Ordinal);
    private long _runningBytes;
    private int _waiting;
    private long _finished;
    private GateState _before;
    private (long All, long Working) _ticks;
    private QueueGrowth _growth;
    private bool _wasLagging;

    // The ticks since the last refusal of an overload. They are counted only up to their initial value.
    private int _quietTicks = OverloadRules.WaryTicks;
    private ITimer? _timer;

    /// <summary>The lag of the replica that answers the writes; null if they go to many groups.</summary>
    public ApplyLag? Lag { get; init; }

    /// <summary>The number of waiting writes.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
            {
                return _waiting;
            }
        }
    }

    private bool IsOverloaded => _quietTicks < OverloadRules.QuietTicks;

    private bool IsWary => _quietTicks < OverloadRules.WaryTicks;

    /// <summary>Whether a write of a connection would be refused now. This saves the work of parsing it.</summary>
    public bool Refuses(string connection)
    {
        lock (_gate)
        {
            return RefuseExcess(connection);
        }
    }

    /// <summary>Waits until a write may be proposed. Returns null if it is refused.</summary>
    public ValueTask<WriteTicket?> EnterAsync(WriteCaller caller, int sizeBytes, CancellationToken cancellation)
    {
        var connection = caller.Connection;
        var ticket = new WriteTicket(this, connection, WriteBytes + sizeBytes) { TimeLimit = caller.TimeLimit };
        lock (_gate)
        {
            if (RefuseExcess(connection))
            {
                return default;
            }

            if (_waiting == 0 && HasRoomFor(ticket))
            {
                Run(ticket);
                return new(ticket);
            }

            if (!IsOverloaded && !TryTakeMemory(ticket, CallBytes + sizeBytes))
            {
                BeginOverload();
                if (RefuseExcess(connection))
                {
                    return default;
                }
            }

            return WaitAsync(ticket, Enqueue(ticket), cancellation);
        }
    }

    internal void End(WriteTicket ticket, bool hasSucceeded)
    {
        lock (_gate)
        {
            EndWait(ticket, isAdmitted: false);
            StopCounting(ticket);
            if (hasSucceeded)
            {
                _finished++;
                _window.Add(
                    ticket.CostBytes, time.GetElapsedTime(ticket.AdmittedAt), ticket.HadNoQueue, isFull: _waiting > 0);
            }

            Admit();
        }
    }

    private static async ValueTask<WriteTicket?> WaitAsync(
        WriteTicket ticket, Task<bool> admitted, CancellationToken cancellation)
    {
        try
        {
            return await admitted.WaitAsync(cancellation).ConfigureAwait(false) ? ticket : null;
        }
        catch (OperationCanceledException)
        {
            ticket.Dispose();
            throw;
        }
    }

    // The caller holds the lock, here and in all methods below except Tick.
    private bool HasRoomFor(WriteTicket ticket) =>
        _running.Count < RunningMin || _runningBytes + ticket.CostBytes <= _window.Bytes;

    private bool TryTakeMemory(WriteTicket ticket, long bytes)
    {
        ticket.MemoryBytes = memory.TryTake(bytes) ? bytes : 0;
        return ticket.MemoryBytes > 0;
    }

    private bool RefuseExcess(string connection) =>
        Refuse(connection, _lines.TryGetValue(connection, out var line) ? line.Value.Bytes : 0);

    private bool Refuse(string connection, long waitingBytes)
    {
        if (!IsOverloaded)
        {
            return false;
        }

        var shareBytes = OverloadRules.ShareOf(_window.Bytes, _turns.Count);
        if (!OverloadRules.Refuses(waitingBytes, shareBytes, _flooding.ContainsKey(connection), MeasureLag()))
        {
            return false;
        }

        _flooding[connection] = _ticks.All;
        _quietTicks = 0;
        return true;
    }

    private bool MeasureLag()
    {
        var isLagging = Lag?.IsLong() == true;
        if (_wasLagging && !isLagging)
        {
            _window.ForgetLatency();
        }

        _wasLagging = isLagging;
        return isLagging;
    }

    private void BeginOverload()
    {
        _quietTicks = 0;
        KeepTicking();
        var share = OverloadRules.ShareOf(_window.Bytes, _turns.Count);
        foreach (var line in _turns)
        {
            // The oldest writes go, because their clients are the first to give up, and then know no outcome.
            while (line.Tickets.First?.Value is { } oldest && line.Bytes - oldest.CostBytes >= share)
            {
                EndWait(oldest, isAdmitted: false);
            }
        }
    }

    private Task<bool> Enqueue(WriteTicket ticket)
    {
        if (!_lines.TryGetValue(ticket.Connection, out var line))
        {
            _lines[ticket.Connection] = line = _turns.AddLast(new Line());
        }

        line.Value.Tickets.AddLast(ticket.Place);
        line.Value.Bytes += ticket.CostBytes;
        _waiting++;
        ticket.BeginTicks = _ticks;
        ticket.Admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        KeepTicking();
        return ticket.Admitted.Task;
    }

    private void EndWait(WriteTicket ticket, bool isAdmitted)
    {
        if (ticket.Admitted is not { } admitted)
        {
            return;
        }

        var line = _lines[ticket.Connection];
        line.Value.Tickets.Remove(ticket.Place);
        line.Value.Bytes -= ticket.CostBytes;
        _waiting--;
        if (line.Value.Tickets.Count == 0)
        {
            _lines.Remove(ticket.Connection);
            _turns.Remove(line);
        }

        ticket.Admitted = null;
        memory.Return(ticket.MemoryBytes);
        if (isAdmitted)
        {
            Run(ticket);
        }

        admitted.SetResult(isAdmitted);
    }

    private void Admit()
    {
        while (_turns.First is { Value.Tickets.First.Value: var next } line && HasRoomFor(next))
        {
            _turns.Remove(line);
            _turns.AddLast(line);

            // The replica can have fallen behind while the write waited.
            EndWait(next, isAdmitted: !Refuse(next.Connection, waitingBytes: 0));
        }
    }

    private void Run(WriteTicket ticket)
    {
        ticket.HadNoQueue = _running.Count < RunningMin || _runningBytes <= WriteWindow.BytesMin;
        ticket.AdmittedAt = time.GetTimestamp();
        _running.AddLast(ticket.Place);
        _runningBytes += ticket.CostBytes;
    }

    private void StopCounting(WriteTicket ticket)
    {
        if (ticket.Place.List == _running)
        {
            _running.Remove(ticket.Place);
            _runningBytes -= ticket.CostBytes;
        }
    }

    private void KeepTicking()
    {
        if (_waiting > 0 || IsWary)
        {
            _timer ??= time.CreateTimer(_ => Tick(), state: null, OverloadRules.Tick, Timeout.InfiniteTimeSpan);
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
            var now = new GateState(_waiting, _running.Count, _finished, _window.Bytes);
            _growth = OverloadRules.Follow(_growth, _before, now);
            _ticks.All++;
            _ticks.Working += now.Finished > _before.Finished ? 1 : 0;
            _before = now;
            _quietTicks = Math.Min(_quietTicks + 1, OverloadRules.WaryTicks);
            foreach (var (connection, refusedAt) in _flooding)
            {
                if (refusedAt < _ticks.All - 1)
                {
                    _flooding.Remove(connection);
                }
            }

            var waiting = _turns.SelectMany(line => line.Tickets).ToList();
            var workingTicks = waiting.Select(one => _ticks.Working - one.BeginTicks.Working).DefaultIfEmpty().Max();
            var late = waiting.FindAll(one =>
                _ticks.Working - one.BeginTicks.Working >= OverloadRules.PatienceOf(one.TimeLimit));
            var abandoned = waiting.Where(one =>
                _ticks.All - one.BeginTicks.All >= OverloadRules.WaitTicksOf(one.TimeLimit));
            foreach (var ticket in late.Concat(abandoned))
            {
                EndWait(ticket, isAdmitted: false);
            }

            if (late.Count > 0 || OverloadRules.IsOverloaded(_waiting, _growth, workingTicks, IsWary))
            {
                BeginOverload();
            }

            var stuck = 4 * _window.Target > _stuckMin ? 4 * _window.Target : _stuckMin;
            while (_running.First?.Value is { } oldest && time.GetElapsedTime(oldest.AdmittedAt) >= stuck)
            {
                StopCounting(oldest);
            }

            Admit();
            KeepTicking();
        }
    }

    // The waiting writes of one connection, the oldest first.
    private sealed class Line
    {
        public LinkedList<WriteTicket> Tickets { get; } = [];

        public long Bytes { get; set; }
    }
}
