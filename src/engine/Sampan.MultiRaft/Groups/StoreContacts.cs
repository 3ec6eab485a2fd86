using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Heartbeats between stores: one message for each pair of stores and interval, however many groups they have. While
/// two stores are in contact, their groups can hibernate. Group worker only.
/// </summary>
internal sealed class StoreContacts
{
    // A new connection costs a handshake and the requests in progress, so a short pause must not end the old one.
    private const int SilentTimeouts = 5;
    private static readonly TimeSpan _silenceMin = TimeSpan.FromSeconds(5);

    private readonly StoreOptions _options;
    private readonly int _worker;
    private readonly ContactSummary _summary;
    private readonly SortedDictionary<StoreId, Contact> _contacts = [];
    private readonly List<StoreId> _changed = [];
    private Instant _sendAt = Instant.Zero;
    private Instant _resumedAt = Instant.Zero;

    /// <summary>The contacts of one group worker, counted from 0.</summary>
    public StoreContacts(int worker, ContactSummary summary, StoreOptions options)
    {
        _worker = worker;
        _summary = summary;
        _options = options;
        // An answer may be two intervals old. With fewer than four in an election timeout, contact would often end.
        IsOn = options.HibernateAfter != Timeout.InfiniteTimeSpan
            && options.HeartbeatInterval * 4 <= options.ElectionTimeout;
    }

    /// <summary>Whether groups of this store hibernate.</summary>
    public bool IsOn { get; }

    /// <summary>When the next heartbeats are due, if any store receives them.</summary>
    public Instant NextDue(PeerView view) => IsOn && view.Connected.Count > 0 ? _sendAt : Instant.Never;

    /// <summary>Sends the heartbeats that are due. The first worker does this for all.</summary>
    public void Send(PeerView view, ITransport transport, Instant now)
    {
        if (!IsOn || _sendAt > now)
        {
            return;
        }

        _sendAt = now.After(_options.HeartbeatInterval);
        foreach (var store in _worker == 0 ? view.Connected : [])
        {
            var (echo, stoppedLeaders) = _summary.For(store);
            transport.Send(store, StoreMessage.Of(new StoreHeartbeat
            {
                Stamp = now,
                Echo = echo,
                StoppedLeaders = stoppedLeaders,
            }));
        }
    }

    /// <summary>
    /// Processes a heartbeat. Returns what the groups of the store must do: nothing, look for another leader, or greet
    /// a store that was lost.
    /// </summary>
    public ContactChange Take(StoreConnection from, StoreHeartbeat heartbeat, Instant now)
    {
        var last = _contacts.GetValueOrDefault(from.Store);
        // Values of an earlier process run mean nothing now.
        var known = last.Boot == from.Boot ? last : default;

        // The other store can still echo a stamp from before this machine was rebooted, when its clock showed more.
        var echo = heartbeat.Echo <= now ? heartbeat.Echo : Instant.Zero;
        var contact = new Contact(
            from.Boot,
            Instant.Max(known.Stamp, heartbeat.Stamp),
            now,
            Instant.Max(known.Echo, echo),
            Math.Max(known.StoppedLeaders, heartbeat.StoppedLeaders),
            IsOpen: false);
        var isOpen = LastOf(contact).After(_options.ElectionTimeout) > now;
        _contacts[from.Store] = contact with { IsOpen = isOpen, IsConnected = true };
        _summary.Note(_worker, from.Store, from.Boot, contact.Stamp);
        return isOpen && !known.IsOpen ? ContactChange.Returned
            : heartbeat.StoppedLeaders > known.StoppedLeaders ? ContactChange.LeaderStopped
            : ContactChange.None;
    }

    /// <summary>
    /// Returns the stores with which contact has ended since the last call, because nothing has arrived for an election
    /// timeout. The list is valid until the next call.
    /// </summary>
    public IReadOnlyList<StoreId> TakeLost(Instant now)
    {
        _changed.Clear();
        foreach (var (store, contact) in _contacts)
        {
            if (contact.IsOpen && LastOf(contact).After(_options.ElectionTimeout) <= now)
            {
                _changed.Add(store);
            }
        }

        _changed.ForEach(Close);
        return _changed;
    }

    /// <summary>
    /// Closes the connections on which heartbeats have stopped. TCP keeps a connection to a process that hangs open for
    /// ever, and one to a host without power for a quarter of an hour. So long, that store would count as running.
    /// </summary>
    public void DisconnectSilent(ITransport transport, Instant now)
    {
        var limit = _options.ElectionTimeout * SilentTimeouts;
        limit = limit > _silenceMin ? limit : _silenceMin;
        _changed.Clear();
        foreach (var (store, contact) in _contacts)
        {
            if (IsSilent(contact, limit, now))
            {
                _changed.Add(store);
            }
        }

        foreach (var store in _changed)
        {
            _contacts[store] = _contacts[store] with { IsConnected = false };
            transport.Disconnect(
                store, _contacts[store].Boot, $"it has sent no heartbeat for {(long)limit.TotalSeconds} s");
        }
    }

    /// <summary>Whether a store is still connected, but has sent no heartbeat for an election timeout.</summary>
    public bool IsSilent(StoreId store, Instant now) =>
        IsSilent(_contacts.GetValueOrDefault(store), _options.ElectionTimeout, now);

    /// <summary>The worker did not run for this long, until now. The heartbeats of that time may follow.</summary>
    public void Paused(TimeSpan length, Instant now) =>
        _resumedAt = length >= _options.ElectionTimeout ? now : _resumedAt;

    /// <summary>A connection was lost.</summary>
    public void Lost(StoreConnection connection)
    {
        if (_contacts.TryGetValue(connection.Store, out var contact) && contact.Boot == connection.Boot)
        {
            _contacts[connection.Store] = contact with { IsOpen = false, IsConnected = false };
        }
    }

    /// <summary>Whether a store is in contact, in both directions.</summary>
    public bool IsInContact(StoreId store, Instant now) => _contacts.TryGetValue(store, out var contact)
        && contact.IsOpen && LastOf(contact).After(_options.ElectionTimeout) > now;

    /// <summary>When the last heartbeat of a store arrived; for the groups that it leads.</summary>
    public Instant ReceivedAt(StoreId store) => _contacts.GetValueOrDefault(store).ReceivedAt;

    /// <summary>
    /// When the newest heartbeat that is known to have arrived at a store was sent; for the groups that this store
    /// leads.
    /// </summary>
    public Instant ArrivedAt(StoreId store) => _contacts.GetValueOrDefault(store).Echo;

    /// <inheritdoc cref="ContactSummary.LeaderStopped"/>
    public void LeaderStopped() => _summary.LeaderStopped();

    private static Instant LastOf(in Contact contact) => Instant.Min(contact.ReceivedAt, contact.Echo);

    private bool IsSilent(in Contact contact, TimeSpan limit, Instant now) =>
        contact.IsConnected && Instant.Max(contact.ReceivedAt, _resumedAt).After(limit) <= now;

    private void Close(StoreId store) => _contacts[store] = _contacts[store] with { IsOpen = false };

    private readonly record struct Contact(
        BootId Boot, Instant Stamp, Instant ReceivedAt, Instant Echo, ulong StoppedLeaders, bool IsOpen)
    {
        // Whether the connection of the last heartbeat is still open, so that further ones are expected.
        public bool IsConnected { get; init; }
    }
}
