using System.Text;
using Google.Protobuf;
using Sampan.Claims;
using Sampan.Earlier;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.Server.Alarms;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Users;

/// <summary>
/// Grants applications the sagas, schedulers and leader services that they claim. It uses the ordinary commands for
/// roles, one at a time, so each decision sees the previous ones.
/// </summary>
internal sealed class ClaimGrants(MemberCore member, EtcdPart etcd)
{
    private UserDirectory Users => etcd.Observers.Users;

    /// <summary>
    /// Grants the names that applications have used so far, if authentication is still off. Several members can do
    /// this at the same time, because no such grant depends on another.
    /// </summary>
    public async Task GrantEarlierAsync(CancellationToken cancellation)
    {
        if (Users.Stored.IsEnabled)
        {
            return;
        }

        List<Claim> claims;
        using (var view = await ReadAsync(ReadConsistency.Linearizable, cancellation).ConfigureAwait(false))
        {
            // This check follows the read, so the view has no claim that was written with authentication.
            claims = Users.Stored.IsEnabled ? [] : [.. FindClaims(view).Select(found => found.Claim)];
        }

        foreach (var claim in claims)
        {
            var permissions = NameClaimRules.Grant(claim, [.. Users.Stored.Roles.Values], stored: [], isEnabled: false);
            await PermitAsync(claim, permissions, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Grants the free names for which applications wait. Only the leader may do this.</summary>
    public async Task GrantNewAsync(CancellationToken cancellation)
    {
        List<Claim> claims;
        using (var view = await ReadAsync(ReadConsistency.Local, cancellation).ConfigureAwait(false))
        {
            // A claim without a lease remains forever, and must not undo the revocation of a permission.
            claims = [.. FindClaims(view).Where(found => found.HasLease).Select(found => found.Claim)];
        }

        foreach (var claim in claims)
        {
            // A former leader must not decide by roles or keys that have changed since.
            using var view = await ReadAsync(ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
            var stored = Array.FindAll(claim.Name.PrefixesIn(claim.Root), prefix => HasKeys(view, prefix));
            var permissions = NameClaimRules.Grant(claim, [.. Users.Stored.Roles.Values], stored, isEnabled: true);
            await PermitAsync(claim, permissions, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Updates the <see cref="EarlierJobs"/> of a root. Returns whether they are up to date.</summary>
    public async Task<bool> TryRecordEarlierJobsAsync(string root, CancellationToken cancellation)
    {
        var key = EarlierJobs.KeyIn(root);
        string? summary;
        using (var view = await ReadAsync(ReadConsistency.Linearizable, cancellation).ConfigureAwait(false))
        {
            var keys = new List<KeyVersion>();
            foreach (var prefix in EarlierJobs.PrefixesIn(root))
            {
                view.Range(NameClaimRules.RangeOf(prefix), view.Revision, limit: 0, keys, out _);
            }

            summary = EarlierJobs.Summarize(keys.ConvertAll(one => one.Value))?.ToJson();
            if (string.Equals(summary, StoreAlarms.Find(view, key), StringComparison.Ordinal))
            {
                return true;
            }
        }

        var name = ByteString.CopyFromUtf8(key);
        var change = summary is null
            ? EtcdCodec.Encode(EtcdCommandKind.DeleteRange, new DeleteRangeRequest { Key = name }.ToByteArray())
            : EtcdCodec.Encode(
                EtcdCommandKind.Put,
                new PutRequest { Key = name, Value = ByteString.CopyFromUtf8(summary) }.ToByteArray());
        var command = new Caller(AuthState.Root, Caller.ByCertificate).Wrap((byte)EtcdCommandKind.ByCaller, change);
        var applied = await member.CreateEtcdClient().ProposeAsync(command, cancellation).ConfigureAwait(false);
        return EtcdCodec.Decode(applied.Result, out _) == EtcdError.None;
    }

    private static bool HasKeys(MvccView view, string prefix)
    {
        view.Count(NameClaimRules.RangeOf(prefix), view.Revision, out var count);
        return count > 0;
    }

    private IEnumerable<(Claim Claim, bool HasLease)> FindClaims(MvccView view)
    {
        foreach (var role in Users.Stored.Roles.Values)
        {
            foreach (var (root, claimant) in NameClaimRules.ClaimantsOf(role))
            {
                var prefix = DeclaredName.ClaimsOf(root, claimant);
                var keys = new List<KeyVersion>();
                view.Range(NameClaimRules.RangeOf(prefix), view.Revision, NameClaimRules.PermissionsMax, keys, out _);
                foreach (var key in keys)
                {
                    if (DeclaredName.Parse(Encoding.UTF8.GetString(key.Key.Span)[prefix.Length..]) is { } name)
                    {
                        yield return (new Claim(role.Name, root, claimant, name), key.Lease != 0);
                    }
                }
            }
        }
    }

    private async Task PermitAsync(Claim claim, List<Permission> permissions, CancellationToken cancellation)
    {
        using var setup = new UserSetup(Users, member.CreateEtcdClient(), etcd.Audit) { Author = "a service's claim" };
        await setup.PermitAsync(claim.Role, permissions, cancellation).ConfigureAwait(false);
    }

    private async Task<MvccView> ReadAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        var query = EtcdCodec.Encode(EtcdQueryKind.History, []);
        var read = await member.CreateEtcdClient().ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
        return StoreAlarms.ViewOf(read);
    }
}
