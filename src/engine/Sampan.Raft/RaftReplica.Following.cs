using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft;

/// <content>The follower's part of the protocol (dissertation, 3.5, 3.6, 5).</content>
internal sealed partial class RaftReplica
{
    /// <summary>Lets a follower with a wrong state apply nothing until it has a snapshot or no leader.</summary>
    public void AskForSnapshot() => _follower.AskForSnapshot();

    private void HandleAppend(Message message)
    {
        OnLeaderContact(message.From);
        if (_follower.Append(message))
        {
            ConfigurationChanged();
        }
    }

    private void HandleHeartbeat(Message message)
    {
        OnLeaderContact(message.From);
        _follower.CommitAcknowledged(message);
        _replication.NeededReported(message.Index);
        _follower.Answer(message, MessageKind.HeartbeatResponse, 0, Hibernation.Follow(message, IsBusy));
    }

    private void HandleSnapshot(Message message)
    {
        OnLeaderContact(message.From);
        if (_follower.Install(message))
        {
            // Other replicas may get this snapshot only after the state machine has installed it.
            _replication.Snapshot = null;
            AdoptConfiguration();
        }
    }

    /// <summary>Records a message from the leader of the current term.</summary>
    private void OnLeaderContact(ReplicaId leader)
    {
        Invariant.Holds(!_state.IsLeader);
        if (_state.Role != Role.Follower)
        {
            BecomeFollower(_state.Term, leader);
        }

        Invariant.Holds(_state.Leader == leader || _state.Leader == ReplicaId.None);
        SetLeader(leader);
        _contact.Note(_state.Now);
        _timer.Restart(_state.Now);
    }
}
