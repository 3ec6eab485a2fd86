using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server.Logging;
using Member = Sampan.Model.Member;

namespace Sampan.Server.Members;

/// <summary>
/// Creates the further groups of a cluster, when all voters run a program that has them. The leader of etcd's group
/// decides with which voters a group begins, and etcd's group stores the decision (<see cref="GroupRecord"/>), so that
/// a group is never created twice. Then each of these voters creates its replica.
/// </summary>
internal sealed class GroupFounding
{
    /// <summary>
    /// The interval between two checks whether a group was decided on; a new record causes one at once. It is shorter
    /// than most election timeouts, so all first voters have a replica before one leads. One that the leader creates
    /// cannot vote without the log.
    /// </summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly StoreHost _host;
    private readonly IReadOnlyList<HostedGroup> _groups;
    private readonly ChangeSignal _records;

    // The applied index of etcd's group at which no replica was missing; 0 if none is known.
    private ulong _idleIndex;

    /// <summary>Creates it for these groups. The signal reports new records of etcd's group.</summary>
    public GroupFounding(StoreHost host, IReadOnlyList<HostedGroup> groups, ChangeSignal records)
    {
        _host = host;
        _groups = groups;
        _records = records;
    }

    /// <summary>
    /// Records that a client needs a group, unless that is known. Throws a <see cref="RaftException"/> if a member runs
    /// a program without it.
    /// </summary>
    /// <remarks>
    /// A late or repeated record changes nothing: it has an ID of its own, so the record with the first voters remains,
    /// and the leader decides only on groups without that one.
    /// </remarks>
    public static async Task DemandAsync(
        IGroupDirectory groups, GroupClient etcd, GroupId group, OperatorText text, CancellationToken cancellation)
    {
        if (groups.TryGet(group, out _))
        {
            return;
        }

        Dictionary<ulong, Protocol.Etcd.Member> records;
        try
        {
            records = await ReadRecordsAsync(etcd.ReadAsync, cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.Code == RaftErrorCode.Unavailable)
        {
            // A member that has just started refuses local reads, but a linearizable read waits for the others.
            records = await ReadRecordsAsync(
                (query, _, ended) => etcd.ReadAsync(query, ReadConsistency.Linearizable, ended), cancellation)
                .ConfigureAwait(false);
        }

        if (records.ContainsKey(GroupRecord.DemandIdOf(group)) || records.ContainsKey(group.Value))
        {
            return;
        }

        try
        {
            await etcd.ProposeRepeatedlyAsync(GroupRecord.EncodeDemand(group), cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.Code is RaftErrorCode.UnknownCommand)
        {
            throw new RaftException(
                RaftErrorCode.UnknownCommand,
                failure.Outcome,
                $"group {group} cannot be created before all members are updated: {text.Of(failure.Message)}",
                failure);
        }
    }

    /// <summary>
    /// Decides on the groups in a term in which this store leads etcd's group. One call at a time.
    /// </summary>
    /// <remarks>
    /// No group gets two records: 1. When the call begins, this store has applied all records of earlier terms. 2. A
    /// command takes effect only in its term, in which no other store proposes one. 3. This store proposes another one
    /// only if the one before was not applied.
    /// </remarks>
    public async Task DecideAsync(LeaderTerm term)
    {
        var open = _groups.ToList();
        // Nothing is read while nothing is applied and no group is needed.
        var idleIndex = 0UL;
        while (open.Count > 0 && _host.ReplicaOf(EtcdGroup.Id) is { } etcd)
        {
            var (recorded, status) = (_records.Next, etcd.Status);
            if (status.AppliedIndex != idleIndex)
            {
                var records = await ReadRecordsAsync(etcd.ReadAsync, term.Ended).ConfigureAwait(false);
                open.RemoveAll(group => !IsOpen(records.GetValueOrDefault(group.Id.Value), status.Configuration));
                var needed = open.Where(group => IsNeeded(group, records)).ToArray();
                idleIndex = needed.Length == 0 ? status.AppliedIndex : 0;
                foreach (var group in MayFound(status) ? needed : [])
                {
                    await ProposeAsync(etcd, group.Id, status.Configuration, term).ConfigureAwait(false);
                }
            }

            await ChangeSignal.WaitAsync(recorded, Interval, _host.Time, term.Ended).ConfigureAwait(false);
            // The status gets its applied index only after the signal.
            idleIndex = recorded.IsCompleted ? 0 : idleIndex;
        }
    }

    /// <summary>Declares the job that decides, and the one that creates the replicas of this store.</summary>
    public StoreJob[] DeclareJobs()
    {
        Task? recorded = null;
        return
        [
            StoreJob.AsLeader(_host, EtcdGroup.Id, "decide on groups", DecideAsync),
            StoreJob.Every(Interval, "create groups", StepAsync) with { NextChange = () => _records.Next },
        ];

        Task StepAsync(CancellationToken stopping)
        {
            var isWoken = recorded?.IsCompleted == true;
            recorded = _records.Next;
            return CreateMissingAsync(isWoken, stopping);
        }
    }

    /// <summary>Checks once which replicas are missing, and creates those of which this store is a founder.</summary>
    public async Task CreateMissingAsync(bool isWoken, CancellationToken stopping)
    {
        // Only a group on demand has a request that waits for it.
        var checks = _groups.Where(group => group.IsOnDemand || !isWoken).Select(group => group.Id);
        var missing = _host.FindMissing().Intersect(checks).ToArray();
        if (missing.Length == 0 || _host.ReplicaOf(EtcdGroup.Id) is not { } etcd)
        {
            return;
        }

        var (store, groups, applied) = (_host.Store, _host.Groups, etcd.Status.AppliedIndex);
        if (applied == _idleIndex && !isWoken)
        {
            return;
        }

        var records = await ReadRecordsAsync(etcd.ReadAsync, stopping).ConfigureAwait(false);
        _idleIndex = isWoken || missing.Any(group => records.ContainsKey(group.Value)) ? 0 : applied;
        foreach (var group in missing)
        {
            if (records.TryGetValue(group.Value, out var record) && GroupRecord.FoundersIn(record) is { } founders
                && Find(founders, store.Identity.Store) is { } self && founders.IsVoter(self.Replica)
                && self.Incarnation == store.Identity.Incarnation
                && !await HasLeftAsync(groups, group, etcd.Status.Configuration, stopping).ConfigureAwait(false))
            {
                await CreateAsync(groups, group, founders, self, stopping).ConfigureAwait(false);
            }
        }
    }

    // Whether this store has deleted its replica of a group that may continue on other members. Usually the tombstone
    // prevents a second group. But after a recovery, the record can name a higher replica ID than this store had.
    private static async Task<bool> HasLeftAsync(
        IGroupDirectory groups, GroupId group, Configuration cluster, CancellationToken stopping)
    {
        if (cluster.RecoveryGeneration == 0 || cluster.Members.Length == 1)
        {
            return false;
        }

        try
        {
            // Without a replica, this changes nothing. It fails if there never was one.
            await groups.RemoveAsync(group, stopping).ConfigureAwait(false);
            return true;
        }
        catch (RaftException exception)
        {
            return exception.Code != RaftErrorCode.UnknownGroup;
        }
    }

    // A group without a record. After a recovery, the only member may have no replica of a group, and the others are
    // excluded. So it decides again, before other members join.
    private static bool IsOpen(Protocol.Etcd.Member? record, Configuration members) => record is null
        || (GroupRecord.FoundersIn(record) is { } founders && members.Members.Length == 1
            && founders.RecoveryGeneration < members.RecoveryGeneration);

    // After a recovery, a group that existed is needed as before.
    private static bool IsNeeded(HostedGroup group, Dictionary<ulong, Protocol.Etcd.Member> records) =>
        !group.IsOnDemand || records.ContainsKey(GroupRecord.DemandIdOf(group.Id))
        || records.ContainsKey(group.Id.Value);

    // The record names the data directories of the first voters, so that none can be replaced without notice. The
    // leader knows the program of a voter that is connected.
    private bool MayFound(GroupStatus status)
    {
        var members = status.Configuration;
        foreach (var member in members.Members)
        {
            if (members.IsVoter(member.Replica) && !(member.Incarnation.IsBound && _host.CanReach(member.Store)))
            {
                return false;
            }
        }

        return status.IsConfigurationCommitted && !members.IsJoint;
    }

    private async Task ProposeAsync(IRaftGroup etcd, GroupId group, Configuration founders, LeaderTerm term)
    {
        try
        {
            await etcd.ProposeAsync(GroupRecord.Encode(group, founders), term.Token, term.Ended).ConfigureAwait(false);
        }
        catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied)
        {
            // The program of a voter does not have the group yet, for example.
        }
        catch (RaftException)
        {
            // The command may still be applied. The next leader will know.
            await Task.Delay(Timeout.InfiniteTimeSpan, _host.Time, term.Ended).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Creates this store's replica. The configuration has the incarnation of this store only: the decision is the
    /// proof that it may vote (docs/internals/identity.md), even if other founders are lost by now. The leader adds the
    /// others to the log, from which a founder that has no replica yet gets the configuration.
    /// </summary>
    private static async Task CreateAsync(
        IGroupDirectory groups, GroupId group, Configuration founders, Member self, CancellationToken stopping)
    {
        var voters = founders.Members.ToArray().Where(member => founders.IsVoter(member.Replica))
            .Select(member => new Member(member.Replica, member.Store)
            {
                Incarnation = member == self ? self.Incarnation : Incarnation.Unbound,
            });
        var initial = new Configuration(
            founders.Voters.ToArray(), [], [], [], autoLeave: false, voters, founders.RecoveryGeneration);
        try
        {
            await groups.CreateAsync(group, initial, stopping).ConfigureAwait(false);
        }
        catch (RaftException exception) when (exception.Code == RaftErrorCode.InvalidChange)
        {
            // The group has removed this store meanwhile, or a recovery has excluded the founders.
        }
    }

    private static Member? Find(Configuration configuration, StoreId store)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Store == store)
            {
                return member;
            }
        }

        return null;
    }

    private static async Task<Dictionary<ulong, Protocol.Etcd.Member>> ReadRecordsAsync(
        Func<ReadOnlyMemory<byte>, ReadConsistency, CancellationToken, ValueTask<ReadResult>> readAsync,
        CancellationToken cancellation)
    {
        var read = await readAsync(
            EtcdCodec.Encode(EtcdQueryKind.MemberList, []), ReadConsistency.Local, cancellation).ConfigureAwait(false);
        EtcdCodec.Decode(read.Answer, out var bytes);
        return MemberListResponse.Parser.ParseFrom(bytes.Span).Members.ToDictionary(record => record.ID);
    }
}
