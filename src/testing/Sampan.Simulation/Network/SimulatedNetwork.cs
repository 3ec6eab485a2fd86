using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Faults;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Network;

/// <summary>
/// Connects each pair of stores of which one knows the other's address, as <see cref="ITransport"/> specifies: messages
/// of a priority class arrive in order; classes overtake each other; a lost connection loses the last messages and is
/// reported to each end before a message of a newer connection arrives. A connection never repeats a message.
/// </summary>
internal sealed class SimulatedNetwork
{
    private readonly Dictionary<(StoreId From, StoreId To), TimeSpan> _lags = [];
    private readonly SimulatedTimeline _timeline;
    private readonly Prng _prng;
    private readonly FaultCounts _faultCounts;
    private readonly SortedDictionary<StoreId, SimulatedTransport> _attached = [];
    private readonly List<StorePair> _pairs = [];
    private readonly Dictionary<(StoreId, StoreId), StorePair> _between = [];

    // Stores whose hosts refuse new connections for some time, although their processes run.
    private readonly Dictionary<StoreId, Instant> _refusing = [];

    // Stores whose hosts are gone, so that new connections get no answer.
    private readonly HashSet<StoreId> _gone = [];
    private Instant _ballotsHeldTo;
    private TimeSpan _ballotsHeldFor;

    /// <summary>Creates the network; no store runs yet.</summary>
    public SimulatedNetwork(
        SimulatedTimeline timeline, Prng prng, FaultCounts faultCounts, IReadOnlyList<StoreId> stores)
    {
        _faultCounts = faultCounts;
        _timeline = timeline;
        _prng = prng;
        LeaderVariants = new LeaderVariants(prng.Fork(), faultCounts);
        for (var i = 0; i < stores.Count; i++)
        {
            for (var j = i + 1; j < stores.Count; j++)
            {
                _pairs.Add(new StorePair(this, stores[i], stores[j]));
                _between[(stores[i], stores[j])] = _between[(stores[j], stores[i])] = _pairs[^1];
            }
        }
    }

    /// <summary>Called when a snapshot frame arrives at a store.</summary>
    public Action<StoreId>? SnapshotArrived { get; set; }

    /// <summary>Its current behavior.</summary>
    public NetworkProfile Profile { get; } = new();

    /// <summary>Variants of leaders' messages.</summary>
    public LeaderVariants LeaderVariants { get; }

    /// <summary>Called when a leader sends TimeoutNow.</summary>
    public Action<StoreId>? HandingOver { get; set; }

    /// <summary>Called when the target of a transfer is about to request votes.</summary>
    public Action<StoreId>? TakingOver { get; set; }

    /// <summary>The stores in the settings of each store. Set before a store starts.</summary>
    public ListedStores? Listed { get; set; }

    /// <summary>Whether a store is in the settings of another one.</summary>
    public bool IsListed(StoreId by, StoreId store) => by != store && Listed?.Contains(by, store) != false;

    /// <summary>All pairs of stores.</summary>
    public IReadOnlyList<StorePair> Pairs => _pairs;

    /// <summary>Simulated time.</summary>
    public Instant Now => _timeline.Now;

    /// <summary>Adds the transport of a new process run.</summary>
    public void Attach(SimulatedTransport transport)
    {
        _attached[transport.Store] = transport;
        foreach (var pair in PairsOf(transport.Store))
        {
            pair.Connect();
        }
    }

    /// <summary>A store has learned addresses, so it may reach other stores.</summary>
    public void AddressesChanged(SimulatedTransport transport)
    {
        foreach (var pair in transport.IsAlive ? PairsOf(transport.Store) : [])
        {
            pair.Connect();
        }
    }

    /// <summary>Removes the transport of an ended process run.</summary>
    public void Detach(SimulatedTransport transport)
    {
        _attached.Remove(transport.Store);
        foreach (var pair in PairsOf(transport.Store))
        {
            pair.Lose(transport);
        }
    }

    /// <summary>Finds the process of a store.</summary>
    public bool TryGet(StoreId store, [NotNullWhen(true)] out SimulatedTransport? transport) =>
        _attached.TryGetValue(store, out transport);

    /// <summary>Sends a message; those to unknown stores are dropped.</summary>
    public void Send(SimulatedTransport from, StoreId to, StoreMessage message) =>
        _between.GetValueOrDefault((from.Store, to))?.Send(from, message);

    /// <summary>Breaks a connection because one end no longer accepts the other.</summary>
    public void Disconnect(SimulatedTransport from, StoreId to, BootId boot)
    {
        foreach (var pair in PairsOf(from.Store).Where(pair => pair.First == to || pair.Second == to))
        {
            pair.Disconnect(from, boot);
        }
    }

    /// <summary>Breaks all connections of a store; messages in transit are lost.</summary>
    public void Break(StoreId store)
    {
        foreach (var pair in PairsOf(store))
        {
            pair.Break();
        }
    }

    /// <summary>
    /// Breaks all connections of a store. For this time new ones are refused, as if its process had ended.
    /// </summary>
    public void Refuse(StoreId store, TimeSpan duration)
    {
        _refusing[store] = Now.After(duration);
        Break(store);
    }

    /// <summary>The host of a store is lost for ever: nothing refuses new connections to it.</summary>
    public void LoseHost(StoreId store) => _gone.Add(store);

    /// <summary>Whether connections with a store are refused although its process runs.</summary>
    public bool IsRefused(StoreId store) => _refusing.TryGetValue(store, out var end) && Now < end;

    /// <summary>
    /// An end noticed the loss of a connection and tries to open a new one. If it is refused, the end assumes that the
    /// other process has ended. It reports this a little later, when that process may run again.
    /// </summary>
    public void Redialed(SimulatedTransport? from, StoreConnection lost)
    {
        var isRefused = (!_attached.ContainsKey(lost.Store) && !_gone.Contains(lost.Store)) || IsRefused(lost.Store);
        if (from is not null && isRefused && _prng.Chance(7, 8))
        {
            Plan(_prng.NextBelow(TimeSpan.FromMilliseconds(_prng.Chance(1, 8) ? 200 : 10)), () =>
            {
                if (from.IsAlive)
                {
                    from.Handler.PeerStopped(lost);
                }
            });
        }
    }

    /// <summary>Blocks or unblocks messages from one store to another.</summary>
    public void Block(StoreId from, StoreId to, bool isBlocked) =>
        _between.GetValueOrDefault((from, to))?.Block(to, isBlocked);

    /// <summary>
    /// Sends a handshake that must be refused: of another cluster, or with the store's own ID. Nothing about its sender
    /// may be recorded.
    /// </summary>
    public void SendUnknownPeer(StoreId to)
    {
        if (!TryGet(to, out var transport))
        {
            return;
        }

        var facts = transport.Handler.Introduce(to);
        var isOfAnotherCluster = _prng.Chance(1, 2);
        var stranger = facts with
        {
            ClusterId = isOfAnotherCluster ? facts.ClusterId + 1 : facts.ClusterId,
            Incarnation = new Incarnation(_prng.Next() | 1, _prng.Next()),
            Boot = new BootId(_prng.Next()),
        };
        transport.Handler.Decide(stranger, new StreamDecision(refusal =>
        {
            if (refusal is null)
            {
                throw new SimulationFailedException($"store {to} accepted an unknown peer: {stranger}");
            }
        }));
    }

    /// <summary>Unblocks all connections.</summary>
    public void Heal()
    {
        foreach (var pair in _pairs)
        {
            pair.Block(pair.First, isBlocked: false);
            pair.Block(pair.Second, isBlocked: false);
        }

        _lags.Clear();
        _ballotsHeldTo = Instant.Zero;
    }

    /// <summary>Schedules an event of a connection.</summary>
    public void Plan(TimeSpan delay, Action action) => _timeline.Schedule(Now.After(delay), action);

    /// <summary>Schedules the arrival of a message.</summary>
    public void PlanDelivery(Instant at, Action action) => _timeline.Schedule(at, action);

    /// <summary>
    /// Reports a message that could not be sent, a little later: an append to its group; a forwarded proposal as a lost
    /// connection, so that its client does not wait forever; a snapshot frame to its transfer.
    /// </summary>
    public void ReportDropped(SimulatedTransport from, StoreId to, StoreMessage message)
    {
        if (from.IsAlive && message.Forward is { IsAnswer: false })
        {
            Plan(TimeSpan.FromMicroseconds(1), () => ReportLost(from, to));
        }

        if (from.IsAlive && message.Raft?.Kind == MessageKind.Append)
        {
            Plan(TimeSpan.FromMicroseconds(1), () => Report(from, to, message.Group));
        }

        if (from.IsAlive && message.Snapshot is { } frame)
        {
            Plan(TimeSpan.FromMicroseconds(1), () => ReportUnsent(from, to, frame));
        }
    }

    /// <summary>
    /// For this time, vote requests, their answers and some acknowledgments take up to <paramref name="longest"/>.
    /// </summary>
    public void HoldBallots(TimeSpan duration, TimeSpan longest)
    {
        _ballotsHeldTo = Now.After(duration);
        _ballotsHeldFor = longest;
    }

    /// <summary>Draws the additional delay of a message.</summary>
    public TimeSpan DrawHold(StoreMessage message) =>
        Now < _ballotsHeldTo && (message.Raft?.Kind is MessageKind.Vote or MessageKind.VoteResponse
            || (message.Raft?.Kind == MessageKind.AppendResponse && _prng.Chance(1, 8)))
            ? _prng.NextBelow(_ballotsHeldFor)
            : TimeSpan.Zero;

    /// <summary>
    /// Draws whether a message is dropped because of a full queue. Only messages that Raft repeats are limited in this
    /// way.
    /// </summary>
    public bool DrawDrop(StoreMessage message) =>
        Draw(message, Profile.DropPerMille, FaultKind.MessageDropped);

    /// <summary>Draws whether a Raft message or a forwarded proposal arrives twice.</summary>
    public bool DrawRepeat(StoreMessage message) =>
        Draw(message, Profile.RepeatPerMille, FaultKind.MessageRepeated, message.Forward is { IsAnswer: false });

    /// <summary>Draws whether later messages overtake this one.</summary>
    public bool DrawOvertaken(StoreMessage message) =>
        Draw(message, Profile.OvertakePerMille, FaultKind.MessageOvertaken);

    /// <summary>Draws whether a snapshot frame breaks its connection because of a full queue.</summary>
    public bool DrawBreak(StoreMessage message) =>
        message.Kind == StoreMessageKind.Snapshot && _prng.Chance(Profile.DropPerMille, 1000);

    /// <summary>Draws a latency.</summary>
    public TimeSpan DrawLatency()
    {
        var microseconds = Profile.LatencyMicroseconds + _prng.NextBelow(Profile.JitterMicroseconds + 1);
        if (_prng.Chance(Profile.TailPerMille, 1000))
        {
            _faultCounts.Count(FaultKind.MessageDelayed);
            microseconds *= 100;
        }

        return TimeSpan.FromMicroseconds(microseconds);
    }

    /// <summary>Draws the latency between two stores.</summary>
    public TimeSpan DrawLatency(StoreId from, StoreId to) =>
        DrawLatency() + (_lags.TryGetValue((from, to), out var lag) ? lag : TimeSpan.Zero);

    /// <summary>Sets the additional latency between two stores.</summary>
    public void Lag(StoreId from, StoreId to, TimeSpan lag) => _lags[(from, to)] = lag;

    /// <summary>Draws the delay of a message that is overtaken or repeated.</summary>
    public TimeSpan DrawDetour() => TimeSpan.FromMicroseconds(
        1 + _prng.NextBelow(_prng.Chance(1, 8) ? 200_000 : 2000));

    /// <summary>Counts a fault.</summary>
    public void Count(FaultKind kind) => _faultCounts.Count(kind);

    /// <summary>Draws how long an end takes to notice a broken connection; sometimes very long.</summary>
    public TimeSpan DrawNotice()
    {
        if (!_prng.Chance(1, 10))
        {
            return TimeSpan.FromMilliseconds(1 + _prng.NextBelow(20));
        }

        _faultCounts.Count(FaultKind.StreamHalfOpen);
        return TimeSpan.FromMilliseconds(100 + _prng.NextBelow(2000));
    }

    /// <summary>Draws how long a blocked connection lasts.</summary>
    public TimeSpan DrawPatience() => TimeSpan.FromMilliseconds(200 + _prng.NextBelow(2000));

    /// <summary>Draws the time before a reconnect.</summary>
    public TimeSpan DrawBackOff() => TimeSpan.FromMilliseconds(1 + _prng.NextBelow(30));

    /// <summary>Draws a time below <paramref name="bound"/>.</summary>
    public TimeSpan DrawBelow(TimeSpan bound) => _prng.NextBelow(bound);

    private bool Draw(StoreMessage message, uint perMille, FaultKind kind, bool isMeant = false)
    {
        var isDrawn = perMille > 0
            && (isMeant || message.Kind is StoreMessageKind.Raft or StoreMessageKind.Heartbeat)
            && _prng.Chance(perMille, 1000);
        if (isDrawn)
        {
            _faultCounts.Count(kind);
        }

        return isDrawn;
    }

    private static void ReportLost(SimulatedTransport from, StoreId to)
    {
        if (from.IsAlive)
        {
            from.Handler.PeerLost(new StoreConnection(to, default, 0));
        }
    }

    private static void ReportUnsent(SimulatedTransport from, StoreId to, SnapshotFrame frame)
    {
        if (from.IsAlive)
        {
            from.Handler.SnapshotUnsent(to, frame);
        }
    }

    private static void Report(SimulatedTransport from, StoreId to, GroupId group)
    {
        if (from.IsAlive)
        {
            from.Handler.PeerUnreachable(to, group);
        }
    }

    private IEnumerable<StorePair> PairsOf(StoreId store) =>
        _pairs.Where(pair => pair.First == store || pair.Second == store);
}
