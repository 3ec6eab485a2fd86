using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Makes a running replica the only member of a group that has lost its majority for good. The core has no input for
/// this. It gets an append from a leader of a later term that does not exist, and is then elected by its own vote.
/// </summary>
/// <remarks>
/// The entries above the commit index usually stay: they may have been acknowledged, and after a restart the last one
/// is always among them. The caller's command precedes the configuration, so after a crash at any time, the replica
/// either has both or still has no majority.
/// </remarks>
internal static class ForcedConfiguration
{
    // The group may have had elections and members that this replica has missed. The IDs of new members rise with the
    // term, so they are then above the tombstones of those members.
    private const ulong SkippedTerms = 1 << 16;

    /// <summary>Executes a request of the kind <see cref="RequestKind.ContinueAlone"/>, and answers it.</summary>
    public static void Execute(StoreWorkers store, RaftReplica core, PendingRequest request, Instant now)
    {
        var status = core.Status;
        if (status.Role == Role.Leader || core.AcceptedSnapshot is not null)
        {
            var reason = $"the replica of group {request.Group} leads it, or has just received a snapshot";
            request.Fail(RaftErrorCode.InvalidChange, RequestOutcome.NotApplied, reason, store.Completions);
            return;
        }

        Invariant.Holds(core.TryGetTerm(status.LastIndex, out var lastTerm));
        var kept = lastTerm >= request.Term ? status.LastIndex : core.CommitIndex;
        var term = Math.Max(core.Term, request.Term ?? 0) + SkippedTerms;
        var highest = Math.Max(status.Configuration.Configuration.HighestReplica.Value, status.Replica.Value);
        var leader = new ReplicaId(highest + 1);
        var self = new Member(status.Replica, store.Options.Store, store.Options.Incarnation, Member.DefaultPriority);
        var generation = store.Membership.View.RecoveryGeneration;
        var alone = new Configuration([self.Replica], [], [], [], autoLeave: false, [self], generation)
        {
            HighestReplica = leader,
        };
        var command = new byte[CommandEnvelope.HeaderBytes + request.Payload.Length];
        CommandEnvelope.Write(command, origin: default, request.Payload.Span);
        var time = Math.Max(store.Clock.WallTicks, status.TimeTicks);
        List<Entry> entries = request.Payload.IsEmpty ? [] : [new(EntryKind.Command, term, kept + 1, time, command)];
        entries.Add(new Entry(
            EntryKind.Configuration, term, kept + 1 + (ulong)entries.Count, time, ConfigurationCodec.Encode(alone)));
        Invariant.Holds(core.TryGetTerm(kept, out var keptTerm));
        var append = new Message
        {
            Kind = MessageKind.Append,
            Group = request.Group,
            From = leader,
            To = self.Replica,
            Term = term,
            Index = kept,
            LogTerm = keptTerm,
            Commit = core.CommitIndex,
            Entries = entries,
        };
        core.Step(append, now);
        core.LeaderStopped(leader, now);
        request.Settle(store.Completions);
    }
}
