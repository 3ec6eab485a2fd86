using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;
using Sampan.Transport.Tls;
using Sampan.Transport.Wire;

namespace Sampan.Transport;

/// <summary>
/// Connects stores over TCP. Each pair has one connection, which either store opens, again after each failure. Reading
/// uses separate threads. Sending writes directly to the socket if possible, and can be done from any thread. Dispose
/// the transport after <see cref="Stop"/>.
/// </summary>
public sealed class PeerTransport : ITransport, IDisposable
{
    private readonly PeerTransportOptions _options;
    private readonly TimeProvider _time;
    private readonly GuardedPeerEvents _events;
    private readonly ConcurrentDictionary<StoreId, Peer> _peers = new();
    private readonly PeerSender _sender;
    private readonly ConcurrentDictionary<PeerStream, bool> _streams = new();
    private readonly ManualResetEventSlim _stop = new(initialState: false);
    private readonly Socket[] _listeners;
    private readonly ConcurrentDictionary<StoreId, DialSchedule> _schedules = new();

    // Also guards the stores that have a thread which connects to them.
    private readonly List<Thread> _threads = [];
    private readonly HashSet<StoreId> _dialed = [];
    private readonly ConcurrentDictionary<Socket, bool> _dialing = new();

    // Guards the random numbers for delays.
    private readonly Lock _prngGate = new();
    private readonly Prng _prng;
    private readonly PendingConnections _pending;
    private readonly RateLimitedWarnings _warnings;
    private readonly CertificateSource? _certificates;
    private ITimer? _sums;
    private ITransportHandler? _handler;

    /// <summary>
    /// Creates a transport and starts to listen, so a port in use is reported immediately
    /// (<see cref="SocketException"/>). It accepts no connections before <see cref="Start"/>. Before it listens, it
    /// reads the certificates, and throws <see cref="ArgumentException"/> if they cannot be used.
    /// </summary>
    public PeerTransport(PeerTransportOptions options, TimeProvider time, Prng prng, IPeerEvents events)
    {
        options.Validate();
        _options = options;
        _time = time;
        _prng = prng;
        _sender = new PeerSender(_peers);
        _events = new GuardedPeerEvents(events);
        Addresses = new ReportedAddresses(options.AdvertisedAddress, (store, addresses) =>
        {
            var schedule = ScheduleOf(store);
            schedule.Report(addresses);
            StartDialing(store, schedule);
        });
        SetPeers(options.Peers);
        _pending = new PendingConnections(options.LobbyMax);
        _warnings = new RateLimitedWarnings(time, _events);
        _certificates = CertificateSource.Open(options, OwnHost, time, _events);
        _listeners = ListenSocket.ListenAll([options.Listen, .. options.AlsoListen]);
    }

    /// <summary>The first address from the options, with the port that the socket got.</summary>
    public IPEndPoint Endpoint => new(_options.Listen.Address, Ports[0]);

    /// <inheritdoc/>
    public string? AdvertisedAddress => _options.AdvertisedAddress;

    /// <summary>The ports of all addresses.</summary>
    internal int[] Ports => Array.ConvertAll(_listeners, listener => listener.LocalEndPoint is IPEndPoint endpoint
        ? endpoint.Port
        : throw new InvalidOperationException("the transport no longer listens"));

    /// <summary>The certificates of this store; null without TLS.</summary>
    internal CertificateSource? Certificates => _certificates;

    /// <summary>The addresses that groups report.</summary>
    internal ReportedAddresses Addresses { get; }

    private string? OwnHost =>
        AdvertisedAddress is { } text && StoreAddress.TryParse(text, out var address) ? address.Host : null;

    /// <summary>
    /// Replaces the stores of <see cref="PeerTransportOptions.Peers"/>, for settings that are read again at run time. A
    /// changed address is used for the next connection. One that was never tried is tried once before it is removed.
    /// Open connections continue. Can be called from any thread. Throws <see cref="ArgumentException"/> if an address
    /// is invalid.
    /// </summary>
    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        (_options with { Peers = peers }).Validate();
        var addresses = new Dictionary<StoreId, StoreAddress>();
        foreach (var peer in peers)
        {
            // An IPv6 address may have the brackets that it has in a URL.
            addresses[peer.Store] = new StoreAddress(peer.Host.Trim('[', ']'), peer.Port);
        }

        foreach (var store in _schedules.Keys.Union(addresses.Keys).Order())
        {
            var schedule = ScheduleOf(store);
            schedule.Configure(addresses.TryGetValue(store, out var address) ? address : null);
            StartDialing(store, schedule);
        }
    }

    /// <inheritdoc/>
    public void SetAddresses(StoreId store, IReadOnlyList<string> addresses) => Addresses.Report(store, addresses);

    /// <summary>Whether a connection to a store is open.</summary>
    public bool IsConnected(StoreId store) => _peers.TryGetValue(store, out var peer) && peer.Current is not null;

    /// <summary>What was exchanged with each store that is known, in the order of their IDs.</summary>
    public IReadOnlyList<PeerTraffic> GetTraffic()
    {
        var traffic = new List<PeerTraffic>();
        foreach (var (store, peer) in _peers.ToArray().OrderBy(pair => pair.Key))
        {
            var (sent, received, failures) = peer.Counter.Read();
            var current = peer.Current;
            traffic.Add(new PeerTraffic
            {
                Store = store,
                IsConnected = current is not null,
                QueueUsage = current?.QueueUsage ?? 0,
                RoundTrip = current?.RoundTrip,
                SentBytes = sent,
                ReceivedBytes = received,
                SendFailures = failures,
            });
        }

        return traffic;
    }

    /// <inheritdoc/>
    public void Start(ITransportHandler handler)
    {
        _handler = handler;
        _sums = _time.CreateTimer(_ => _warnings.Sum(), null, RateLimitedWarnings.Window, RateLimitedWarnings.Window);
        foreach (var (store, schedule) in _schedules.ToArray().OrderBy(pair => pair.Key))
        {
            StartDialing(store, schedule);
        }

        foreach (var listener in _listeners)
        {
            StartThread("peer-accept", () => Accept(listener));
        }
    }

    /// <inheritdoc/>
    public void Send(StoreId to, StoreMessage message) => _sender.Send(to, message, mayWait: false, _handler);

    /// <inheritdoc/>
    public void Enqueue(StoreId to, StoreMessage message) => _sender.Send(to, message, mayWait: true, _handler);

    /// <inheritdoc/>
    public void Flush() => _sender.Flush();

    /// <inheritdoc/>
    public void Expel(StoreConnection from, string reason)
    {
        if (_peers.TryGetValue(from.Store, out var peer)
            && peer.End(connection => connection == from, reason, _time.GetTimestamp()) is { } stream)
        {
            _warnings.UnknownPeer(stream.Origin, $"store {from.Store} at {stream.Address}", reason);
        }
    }

    /// <inheritdoc/>
    public void Disconnect(StoreId store, BootId boot, string reason)
    {
        if (_peers.TryGetValue(store, out var peer))
        {
            peer.End(connection => connection.Boot == boot, reason, evictedAt: null);
        }
    }

    /// <inheritdoc/>
    public void Stop()
    {
        _stop.Set();
        _sums?.Dispose();
        Array.ForEach(_listeners, listener => listener.Dispose());
        foreach (var schedule in _schedules.Values)
        {
            schedule.Stop();
        }

        foreach (var socket in _dialing.Keys)
        {
            socket.Dispose();
        }

        foreach (var stream in _streams.Keys)
        {
            stream.End();
        }

        Thread[] threads;
        lock (_threads)
        {
            threads = [.. _threads];
        }

        foreach (var thread in threads)
        {
            thread.Join();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stop();
        _stop.Dispose();
    }

    // Starts to connect to a store when its first address is known.
    private void StartDialing(StoreId store, DialSchedule schedule)
    {
        lock (_threads)
        {
            if (_handler is null || _stop.IsSet || !schedule.HasAddress || !_dialed.Add(store))
            {
                return;
            }
        }

        var peer = PeerOf(store, _handler);
        StartThread($"peer-dial-{store}", () => Dial(peer, store, schedule));
    }

    private void Dial(Peer peer, StoreId store, DialSchedule schedule)
    {
        while (schedule.Wait(out var address))
        {
            var wasOpen = false;
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            SocketError error;
            try
            {
                error = Connect(socket, store, address.Value);
                if (error == SocketError.Success
                    && MakeStream(socket, address.Value.Host) is { } stream)
                {
                    wasOpen = Run(stream, store);
                }
            }
            finally
            {
                socket.Dispose();
            }

            if (schedule.IsStopped(wasRefused: error == SocketError.ConnectionRefused))
            {
                peer.Stopped();
            }

            schedule.Ended(wasOpen, Jittered, IsFenced(store));
        }
    }

    private SocketError Connect(Socket socket, StoreId store, StoreAddress address)
    {
        // The operating system would try for minutes. The timer ends this by closing the socket.
        using var timer = _time.CreateTimer(
            static state => ((Socket?)state)?.Dispose(), socket, _options.HandshakeTimeout, Timeout.InfiniteTimeSpan);
        _dialing.TryAdd(socket, true);
        try
        {
            socket.Connect(address.Host, address.Port);
            // If no process listens at a local port, the system can assign this port to the socket, which then connects
            // to itself.
            return Equals(socket.LocalEndPoint, socket.RemoteEndPoint)
                ? SocketError.ConnectionRefused
                : SocketError.Success;
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.HostNotFound
            or SocketError.NoData or SocketError.NoRecovery or SocketError.TryAgain)
        {
            // Unlike a stopped store, this usually does not resolve itself: the host name may be misspelled.
            _warnings.Refused(
                $"store {store}",
                $"store {store}",
                $"no address is found for its host, {address.Host}: {exception.Message}");
            return exception.SocketErrorCode;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode;
        }
        catch (ObjectDisposedException)
        {
            return SocketError.OperationAborted;
        }
        finally
        {
            _dialing.TryRemove(socket, out _);
        }
    }

    private void Accept(Socket listener)
    {
        while (!_stop.IsSet)
        {
            try
            {
                var socket = listener.Accept();
                if (_streams.Count >= _options.ConnectionsMax || MakeStream(socket, dialedHost: null) is not { } stream)
                {
                    socket.Dispose();
                    continue;
                }

                _pending.Enter(stream)?.End();
                StartThread("peer-accepted", () => RunAccepted(stream));
            }
            catch (SocketException)
            {
                // The listener was closed, or the other side closed the connection before it was accepted.
                _stop.Wait(_options.RedialMin);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
        }
    }

    private void RunAccepted(PeerStream stream)
    {
        Run(stream, dialed: null);
        lock (_threads)
        {
            _threads.Remove(Thread.CurrentThread);
        }
    }

    private PeerStream? MakeStream(Socket socket, string? dialedHost)
    {
        try
        {
            var tls = _certificates is null ? null : new TlsConnection(socket, _certificates, _time, dialedHost);
            var stream = new PeerStream(socket, _options, _time, tls)
            {
                GetAddresses = store => _schedules.GetValueOrDefault(store)?.Addresses ?? [],
            };
            _streams.TryAdd(stream, true);
            return stream;
        }
        catch (ObjectDisposedException)
        {
            // Stop has closed the socket just when it had connected.
            return null;
        }
        catch (SocketException)
        {
            // The other side has already closed the connection.
            return null;
        }
    }

    // Runs a connection from the handshake to its end. Returns whether it was open, or another one to the same store
    // was.
    private bool Run(PeerStream stream, StoreId? dialed)
    {
        var wasOpen = false;
        try
        {
            if (_stop.IsSet || _handler is null)
            {
                return false;
            }

            var refusal = dialed is { } store
                ? Call(stream, store, _handler, out var other)
                : Answer(stream, _handler, out other);
            wasOpen = refusal is null or "";
            if (!wasOpen)
            {
                // The origin is the store if this side opened the connection. Otherwise it is the address, because any
                // process can claim to be a store.
                var who = other is null ? stream.Address : $"store {other.Store} at {stream.Address}";
                var (origin, whom) = dialed is { } known ? ($"store {known}", $"store {known}") : (stream.Origin, who);
                _warnings.Refused(origin, whom, refusal ?? string.Empty);
            }
            else if (refusal is null && other is not null)
            {
                Carry(stream, other, _handler);
            }
        }
        catch (InvalidDataException exception)
        {
            _warnings.UnknownPeer(stream.Origin, stream.Address, exception.Message);
        }
        catch (SocketException)
        {
            // The connection was lost. One of the two stores connects again.
        }
        finally
        {
            _pending.Leave(stream);
            _streams.TryRemove(stream, out _);
            stream.Dispose();
            if (stream.AcceptedStore is { } from)
            {
                ScheduleOf(from).EndAccepted(Jittered(IsFenced(from) ? _options.RedialMax : _options.RedialMin));
            }
        }

        return wasOpen;
    }

    private string? Call(PeerStream stream, StoreId store, ITransportHandler handler, out Handshake? other)
    {
        var peer = PeerOf(store, handler);
        stream.IsPreferred = _options.Store.CompareTo(store) < 0;
        return stream.Call(
            handler,
            store,
            () =>
            {
                stream.NumberBefore = peer.LastNumber;
                return peer.Current is null && (stream.IsPreferred || !ScheduleOf(store).HasAccepted);
            },
            out other);
    }

    private string? Answer(PeerStream stream, ITransportHandler handler, out Handshake? other) => stream.Answer(
        handler,
        store =>
        {
            _pending.Leave(stream);
            return IsFenced(store) ? "its last connection was closed because of invalid data; retry later" : null;
        },
        store =>
        {
            ScheduleOf(store).BeginAccepted();
            stream.AcceptedStore = store;
            stream.IsPreferred = store.CompareTo(_options.Store) < 0;
            stream.NumberBefore = PeerOf(store, handler).LastNumber;
        },
        out other);

    private Peer PeerOf(StoreId store, ITransportHandler handler) =>
        _peers.GetOrAdd(store, static (key, owner) => new Peer(key, owner), handler);

    private DialSchedule ScheduleOf(StoreId store) => _schedules.GetOrAdd(
        store, static (key, self) => new DialSchedule(key, self._options, self._time), this);

    // Whether a connection of the store was closed recently because of invalid data. A new one is refused for a short
    // time, so that the store does not repeat this at once.
    private bool IsFenced(StoreId store) => _peers.TryGetValue(store, out var peer) && peer.EvictedAt is { } at
        && _time.GetElapsedTime(at) < _options.RedialMax;

    private void Carry(PeerStream stream, Handshake other, ITransportHandler handler)
    {
        var peer = PeerOf(other.Store, handler);
        stream.CountIn(peer.Counter);
        var writer = new Thread(stream.RunWriter) { IsBackground = true, Name = $"peer-write-{other.Store}" };
        writer.Start();
        if (!peer.Open(stream, other.Boot))
        {
            stream.End();
            writer.Join();
            return;
        }

        _events.OnConnected(other.Store, stream.Address);
        var reason = "the connection was closed";
        try
        {
            while (stream.Receive() is { } message)
            {
                if (!peer.TryDeliver(stream, message))
                {
                    reason = "a newer connection replaced it";
                    break;
                }
            }
        }
        catch (InvalidDataException exception)
        {
            Expel(stream.Connection, exception.Message);
        }
        finally
        {
            if (peer.Close(stream) && stream.EndReason is null)
            {
                ScheduleOf(other.Store).Lost();
            }

            stream.End();
            writer.Join();
            _events.OnLost(other.Store, _stop.IsSet ? "this store is stopping" : stream.EndReason ?? reason);
        }
    }

    private TimeSpan Jittered(TimeSpan delay)
    {
        lock (_prngGate)
        {
            return Backoff.Jitter(delay, _prng.Next());
        }
    }

    private void StartThread(string name, ThreadStart body)
    {
        var thread = new Thread(body) { IsBackground = true, Name = name };
        lock (_threads)
        {
            // Stop joins the listed threads, which fails for a thread that has not been started.
            thread.Start();
            _threads.Add(thread);
        }
    }
}
