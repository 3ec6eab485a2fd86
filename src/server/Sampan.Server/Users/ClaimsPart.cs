using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Users;

/// <summary>While this member leads, it grants the new names that applications claim.</summary>
internal sealed class ClaimsPart(MemberCore member, EtcdPart etcd) : ServerPart
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs() =>
        [StoreJob.Every(_interval, "grant claims", StepAsync) with { IsOptional = true, Needs = EtcdGroup.Id }];

    private Task StepAsync(CancellationToken stopping)
    {
        var leads = member.Host.StatusOf(EtcdGroup.Id) is { } status && status.Leader == status.Replica
            && status.Leader != ReplicaId.None;
        return leads && etcd.Observers.Users.Stored.IsEnabled
            ? etcd.Claims.GrantNewAsync(stopping)
            : Task.CompletedTask;
    }
}
