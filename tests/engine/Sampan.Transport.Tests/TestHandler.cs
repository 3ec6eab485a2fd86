using System.Collections.Concurrent;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Tests;

/// <summary>A handler that records everything it receives, in order.</summary>
internal sealed class TestHandler : ITransportHandler, IPeerEvents
{
    private readonly StoreId _store;
    private readonly BootId _boot;

    /// <summary>Creates the handler of a process run of a store.</summary>
    public TestHandler(ulong store, ulong boot)
    {
        _store = new StoreId(store);
        _boot = new BootId(boot);
    }

    /// <summary>Why it refuses all handshakes; null if it accepts them.</summary>
    public string? Refusal { get; set; }

    /// <summary>Whether it throws an exception for each event for the log.</summary>
    public bool IsThrowing { get; init; }

    /// <summary>Called instead of accepting a handshake, which it can do later.</summary>
    public Action<Action>? OnAccepting { get; set; }

    /// <summary>Called when a stream is open.</summary>
    public Action<StoreConnection>? OnOpened { get; set; }

    /// <summary>Called when a message arrives.</summary>
    public Action<StoreConnection>? OnReceived { get; set; }

    /// <summary>Received messages, closed streams and unreachable stores.</summary>
    public BlockingCollection<(StoreConnection From, StoreMessage? Message)> Inbox { get; } = [];

    /// <summary>The opened streams.</summary>
    public BlockingCollection<StoreConnection> Opening { get; } = [];

    /// <summary>The last connections of processes that have ended.</summary>
    public BlockingCollection<StoreConnection> Stopped { get; } = [];

    /// <summary>The events for the log.</summary>
    public BlockingCollection<string> Said { get; } = [];

    /// <inheritdoc/>
    public Handshake Introduce(StoreId to) => new()
    {
        Protocol = Handshake.NewestProtocol,
        ClusterId = 1,
        Store = _store,
        Incarnation = new Incarnation(1, _store.Value),
        Boot = _boot,
        RecoveryGeneration = 0,
        RecordedReceiver = default,
        Address = Address,
    };

    /// <summary>The address in its hello.</summary>
    public string? Address { get; set; }

    /// <summary>The handshake that it sends with a refusal.</summary>
    public Handshake? Shown { get; init; }

    /// <summary>The handshakes that it has decided about.</summary>
    public BlockingCollection<Handshake> Decided { get; } = [];

    /// <inheritdoc/>
    public void Decide(Handshake handshake, IHandshakeReply reply)
    {
        Decided.Add(handshake);
        if (Refusal is null)
        {
            (OnAccepting ?? (accept => accept()))(reply.Accept);
        }
        else
        {
            reply.Refuse(Refusal, Shown);
        }
    }

    /// <inheritdoc/>
    public void Opened(StoreConnection connection)
    {
        Opening.Add(connection);
        OnOpened?.Invoke(connection);
    }

    /// <inheritdoc/>
    public void Received(StoreConnection from, StoreMessage message)
    {
        Inbox.Add((from, message));
        OnReceived?.Invoke(from);
    }

    /// <inheritdoc/>
    public void PeerLost(StoreConnection connection) => Inbox.Add((connection, null));

    /// <inheritdoc/>
    public void PeerStopped(StoreConnection connection) => Stopped.Add(connection);

    /// <inheritdoc/>
    public void PeerUnreachable(StoreId store, GroupId group) => Said.Add($"unreachable {store} {group}");

    /// <inheritdoc/>
    public void SnapshotUnsent(StoreId store, SnapshotFrame frame) =>
        Said.Add($"unsent {store} {frame.Kind} of transfer {frame.Transfer}");

    /// <inheritdoc/>
    public void OnConnected(StoreId store, string address) => Say($"connected {store}");

    /// <inheritdoc/>
    public void OnLost(StoreId store, string reason) => Say($"lost {store}: {reason}");

    /// <inheritdoc/>
    public void OnRefused(string whom, string reason) => Say($"refused: {reason}");

    /// <inheritdoc/>
    public void OnSuppressed(string origin, long count) => Say($"suppressed {origin}: {count}");

    /// <inheritdoc/>
    public void OnIntruder(string address, string reason) => Say($"unknown: {reason}");

    /// <inheritdoc/>
    public void OnCertificatesChanged(string? problem) => Say($"certificates: {problem ?? "changed"}");

    private void Say(string said)
    {
        Said.Add(said);
        if (IsThrowing)
        {
            throw new InvalidOperationException("nothing may depend on who hears this");
        }
    }

    /// <summary>Waits for an event that starts with this text.</summary>
    public string Hear(string beginning)
    {
        while (Said.TryTake(out var said, TimeSpan.FromSeconds(30)))
        {
            if (said.StartsWith(beginning, StringComparison.Ordinal))
            {
                return said;
            }
        }

        throw new TimeoutException($"'{beginning}' was never said");
    }

    /// <summary>Waits for the next message.</summary>
    public (StoreConnection From, StoreMessage? Message) Next() => Inbox.TryTake(out var next, TimeSpan.FromSeconds(30))
        ? next
        : throw new TimeoutException("nothing came");
}
