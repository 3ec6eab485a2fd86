using System.Text;
using Sampan.Claims;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Users;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Server.Alarms;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Users;

/// <summary>
/// While this member leads, it grants services the new sagas, schedulers and leader services that they claim. It uses
/// the ordinary commands for roles, one at a time, so each decision sees the previous ones.
/// </summary>
internal sealed class ClaimsPart(MemberCore member, EtcdPart etcd) : ServerPart, IDisposable
{
    private const int ClaimsOfRoleMax = 100;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);

    private UserSetup? _setup;

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs() =>
        [StoreJob.Every(_interval, "grant claims", StepAsync) with { IsOptional = true, Needs = EtcdGroup.Id }];

    /// <inheritdoc/>
    public void Dispose() => _setup?.Dispose();

    private static bool HasKeys(MvccView view, string prefix)
    {
        view.Count(ClaimRules.RangeOf(prefix), view.Revision, out var count);
        return count > 0;
    }

    private async Task StepAsync(CancellationToken stopping)
    {
        var users = etcd.Observers.Users;
        var leads = member.Host.StatusOf(EtcdGroup.Id) is { } status && status.Leader == status.Replica
            && status.Leader != ReplicaId.None;
        if (!leads || !users.Stored.IsEnabled)
        {
            return;
        }

        List<(string Role, string Root, DeclaredName Name)> claims;
        using (var view = await ReadAsync(ReadConsistency.Local, stopping).ConfigureAwait(false))
        {
            claims = [.. FindClaims(view)];
        }

        foreach (var (role, root, name) in claims)
        {
            // A former leader must not decide by roles or keys that have changed since.
            using var view = await ReadAsync(ReadConsistency.Linearizable, stopping).ConfigureAwait(false);
            var roles = users.Stored.Roles;
            if (!roles.TryGetValue(role, out var claimant))
            {
                continue;
            }

            var hasKeys = Array.Exists(name.PrefixesIn(root), prefix => HasKeys(view, prefix));
            _setup ??= new UserSetup(users, member.CreateEtcdClient(), etcd.Audit) { Author = "a service's claim" };
            await _setup.PermitAsync(role, ClaimRules.Grant(claimant, root, name, roles.Values, hasKeys), stopping)
                .ConfigureAwait(false);
        }
    }

    private IEnumerable<(string Role, string Root, DeclaredName Name)> FindClaims(MvccView view)
    {
        foreach (var role in etcd.Observers.Users.Stored.Roles.Values)
        {
            foreach (var root in ClaimRules.RootsOf(role))
            {
                var prefix = DeclaredName.ClaimsOf(root, role.Name);
                var keys = new List<KeyVersion>();
                view.Range(ClaimRules.RangeOf(prefix), view.Revision, ClaimsOfRoleMax, keys, out _);
                foreach (var key in keys)
                {
                    if (DeclaredName.Parse(Encoding.UTF8.GetString(key.Key.Span)[prefix.Length..]) is { } name)
                    {
                        yield return (role.Name, root, name);
                    }
                }
            }
        }
    }

    private async Task<MvccView> ReadAsync(ReadConsistency consistency, CancellationToken stopping)
    {
        var group = member.Host.ReplicaOf(EtcdGroup.Id)
            ?? throw new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "The member has no keys.");
        var query = EtcdCodec.Encode(EtcdQueryKind.History, []);
        return StoreAlarms.ViewOf(await group.ReadAsync(query, consistency, stopping).ConfigureAwait(false));
    }
}
