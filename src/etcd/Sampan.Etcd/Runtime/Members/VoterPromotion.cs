using Sampan.Etcd.Machine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Model;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Runtime.Members;

/// <summary>
/// Makes new members voters when they have caught up, unless they were added as learners. Runs on the leader.
/// </summary>
internal sealed class VoterPromotion
{
    // How far a learner is raises no event, so the leader tries the promotion again.
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(500);

    private readonly TimeProvider _time;

    /// <summary>Creates it with this clock.</summary>
    public VoterPromotion(TimeProvider time) => _time = time;

    /// <summary>Runs until it is canceled. Throws <see cref="RaftException"/> if the store no longer leads.</summary>
    public async Task RunAsync(IGroupDirectory groups, CancellationToken ended)
    {
        while (groups.TryGet(EtcdGroup.Id, out var group))
        {
            var status = group.Status;
            if (status.Configuration.Learners.IsEmpty)
            {
                await group.WaitForChangeAsync(status, ended).ConfigureAwait(false);
                continue;
            }

            await PromoteAsync(group, status.Configuration, ended).ConfigureAwait(false);
            await Task.Delay(_interval, _time, ended).ConfigureAwait(false);
        }
    }

    private static async Task PromoteAsync(IRaftGroup group, Configuration configuration, CancellationToken ended)
    {
        var read = await group.ReadAsync(
            EtcdCodec.Encode(EtcdQueryKind.MemberList, []), ReadConsistency.Local, ended).ConfigureAwait(false);
        EtcdCodec.Decode(read.Answer, out var bytes);
        var voters = MemberListResponse.Parser.ParseFrom(bytes.Span).Members
            .Where(member => !member.IsLearner && configuration.IsLearner(new ReplicaId(member.ID)));
        foreach (var member in voters)
        {
            try
            {
                await group.ChangeMembershipAsync(MembershipChange.Promote(new StoreId(member.ID)), ended)
                    .ConfigureAwait(false);
            }
            catch (RaftException exception) when (exception.Code
                is RaftErrorCode.LearnerNotReady or RaftErrorCode.ChangeInProgress or RaftErrorCode.InvalidChange)
            {
                // It has not started or lacks entries, or another change was faster.
            }
        }
    }
}
