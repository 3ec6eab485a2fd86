using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Snapshots;

namespace Sampan.MultiRaft.Stores;

/// <summary>Distributes received messages: to the worker of their group, or to the identity worker.</summary>
internal sealed class TransportInbox : ITransportHandler
{
    private const int HeaderBytes = 128;

    private readonly GroupMailbox[] _mailboxes;
    private readonly IdentityWorker _identity;
    private readonly SnapshotWorker _snapshots;
    private readonly ITransport _transport;
    private readonly MessageChecks _checks;
    private readonly RemoteRequests _remote;

    /// <summary>Creates it for these workers.</summary>
    public TransportInbox(
        GroupMailbox[] mailboxes,
        IdentityWorker identity,
        SnapshotWorker snapshots,
        ITransport transport,
        MessageChecks checks,
        RemoteRequests remote)
    {
        _mailboxes = mailboxes;
        _identity = identity;
        _snapshots = snapshots;
        _transport = transport;
        _checks = checks;
        _remote = remote;
    }

    /// <summary>Whether the votes of a store count. It is also called for pre-votes. Set before the start.</summary>
    public Func<StoreId, bool> MayElect { get; set; } = static _ => true;

    /// <inheritdoc/>
    public Handshake Introduce(StoreId to) => _identity.Introduce(to);

    /// <inheritdoc/>
    public void Decide(Handshake handshake, IHandshakeReply reply) => _identity.Decide(handshake, reply);

    /// <inheritdoc/>
    public void Opened(StoreConnection connection) => _identity.Opened(connection);

    /// <inheritdoc/>
    public void Received(StoreConnection from, StoreMessage message)
    {
        if (_checks.ObjectionTo(from, message) is { } objection)
        {
            _transport.Expel(from, objection);
            return;
        }

        if (message.Introduction is not null)
        {
            _identity.Introduced(from, message.Introduction);
            return;
        }

        if (message.Heartbeat is not null)
        {
            foreach (var worker in _mailboxes)
            {
                worker.Receive(from, message, HeaderBytes);
            }

            return;
        }

        if (message.Forward is { } forward && forward.Group == RemoteRequests.Address)
        {
            _remote.Receive(from, forward);
            return;
        }

        if (message.Raft is { Kind: MessageKind.PreVoteResponse or MessageKind.VoteResponse } ballot
            && !MayElect(from.Store) && ballot.Kind == MessageKind.VoteResponse)
        {
            return;
        }

        var mailbox = MailboxOf(message.Group);
        var isTaken = mailbox.Receive(from, message, CostOf(message));
        if (!isTaken && message.Forward is { IsAnswer: false })
        {
            // A forwarded proposal is always answered, unless its connection is lost.
            _transport.Send(from.Store, StoreMessage.Of(message.Forward.Refuse(mailbox.Refusal)));
        }

        if (!isTaken && message.Snapshot is not null)
        {
            _snapshots.Refuse(from, message.Snapshot, "too many messages of the store are waiting");
        }
    }

    /// <inheritdoc/>
    public void PeerLost(StoreConnection connection)
    {
        foreach (var mailbox in _mailboxes)
        {
            mailbox.PeerLost(connection);
        }

        _remote.PeerLost(connection.Store);
        _identity.PeerLost(connection);
    }

    /// <inheritdoc/>
    public void PeerStopped(StoreConnection connection)
    {
        foreach (var mailbox in _mailboxes)
        {
            mailbox.PeerStopped(connection);
        }
    }

    /// <inheritdoc/>
    public void PeerUnreachable(StoreId store, GroupId group) => MailboxOf(group).PeerUnreachable(store, group);

    /// <inheritdoc/>
    public void SnapshotUnsent(StoreId store, SnapshotFrame frame) => _snapshots.Unsent(store, frame);

    /// <summary>The mailbox of a group's worker.</summary>
    public GroupMailbox MailboxOf(GroupId group) => _mailboxes[group.Value % (ulong)_mailboxes.Length];

    private static long CostOf(StoreMessage message)
    {
        var bytes = (long)HeaderBytes + (message.Forward?.Command.Length ?? 0)
            + (message.Forward?.Control?.Query?.Length ?? 0) + (message.Forward?.Result?.Answer?.Answer.Length ?? 0)
            + (message.Snapshot?.Bytes.Length ?? 0) + (message.Snapshot?.Manifest.Length ?? 0);
        foreach (var command in message.Forward?.Run ?? [])
        {
            bytes += Entry.HeaderBytes + command.Length;
        }

        foreach (var entry in message.Raft?.Entries ?? [])
        {
            bytes += entry.SizeBytes;
        }

        return bytes;
    }
}
