using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Continues a running replica of a group that has lost its majority for good. The core has no input for this, so it
/// gets an append from a leader of a later term that does not exist.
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

    /// <summary>
    /// Commits the whole log. The replica gets no leader, so it serves no client. The request fails with
    /// <see cref="RaftErrorCode.Busy"/> until all entries are applied.
    /// </summary>
    public static void ApplyWholeLog(StoreWorkers store, RaftReplica core, PendingRequest request, Instant now)
    {
        var status = core.Status;

        // A replica that commits its own removal stops, so it could no longer be read.
        var members = status.Configuration.Configuration;
        var isLeaving = !members.Contains(status.Replica) && members.HighestReplica.Value >= status.Replica.Value;
        var last = isLeaving ? Math.Max(status.Configuration.Index, 1) - 1 : status.LastIndex;
        if (core.AppliedIndex >= last)
        {
            request.Settle(store.Completions);
            return;
        }

        if (core.CommitIndex < last && core.AcceptedSnapshot is null)
        {
            Lead(core, request.Group, core.Term + 1, kept: last, commit: last, entries: [], now);
        }

        var reason = $"the replica of group {request.Group} has not applied its whole log yet";
        request.Fail(RaftErrorCode.Busy, RequestOutcome.NotApplied, reason, store.Completions);
    }

    /// <summary>Makes the replica the only member. It is then elected by its own vote.</summary>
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
        var self = new Member(status.Replica, store.Options.Store, store.Options.Incarnation, Member.DefaultPriority);
        var generation = store.Membership.View.RecoveryGeneration;
        var alone = new Configuration([self.Replica], [], [], [], autoLeave: false, [self], generation)
        {
            HighestReplica = UnusedIdOf(core),
        };
        var command = new byte[CommandEnvelope.HeaderBytes + request.Payload.Length];
        CommandEnvelope.Write(command, origin: default, request.Payload.Span);
        var time = Math.Max(store.Clock.WallTicks, status.TimeTicks);
        List<Entry> entries = request.Payload.IsEmpty ? [] : [new(EntryKind.Command, term, kept + 1, time, command)];
        entries.Add(new Entry(
            EntryKind.Configuration, term, kept + 1 + (ulong)entries.Count, time, ConfigurationCodec.Encode(alone)));
        Lead(core, request.Group, term, kept, core.CommitIndex, entries, now);
        request.Settle(store.Completions);
    }

    private static ReplicaId UnusedIdOf(RaftReplica core) =>
        new(Math.Max(core.Status.Configuration.Configuration.HighestReplica.Value, core.Status.Replica.Value) + 1);

    private static void Lead(
        RaftReplica core, GroupId group, ulong term, ulong kept, ulong commit, List<Entry> entries, Instant now)
    {
        var leader = UnusedIdOf(core);
        Invariant.Holds(core.TryGetTerm(kept, out var keptTerm));
        var append = new Message
        {
            Kind = MessageKind.Append,
            Group = group,
            From = leader,
            To = core.Status.Replica,
            Term = term,
            Index = kept,
            LogTerm = keptTerm,
            Commit = commit,
            Entries = entries,
        };
        core.Step(append, now);
        core.LeaderStopped(leader, now);
    }
}
