using System.ComponentModel;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd;

/// <summary>
/// Keeps members of earlier releases out of a cluster that uses leases or authentication. They would skip these
/// commands, and their data would differ from then on. Before the first such command, the address of this member is
/// added to the group's configuration: earlier releases refuse a configuration with addresses, also in the log of a
/// member that returns to one. Until then, an upgrade can be undone. Any thread.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EarlierReleases
{
    private readonly GroupClient _group;
    private readonly ulong _member;
    private readonly string? _address;

    // Never reset, because no later change removes all addresses and all traces of removed members. A thread that does
    // not see it yet checks the configuration again.
    private bool _areExcluded;

    /// <summary>Creates it for the group of this client.</summary>
    public EarlierReleases(GroupClient group, EtcdServiceOptions options)
    {
        _group = group;
        _member = options.MemberId;
        _address = options.Address;
    }

    /// <summary>
    /// Must be called before a command is proposed. Throws a <see cref="RaftException"/> if a member of an earlier
    /// release is connected that does not know the command.
    /// </summary>
    public ValueTask ExcludeBeforeAsync(EtcdCommandKind kind, CancellationToken cancellation) =>
        !_areExcluded
        && kind is EtcdCommandKind.LeaseGrant or EtcdCommandKind.AuthChange or EtcdCommandKind.TokenKey
            ? ExcludeAsync(cancellation)
            : ValueTask.CompletedTask;

    /// <summary>The same for a feature that has no command in etcd's group.</summary>
    public async ValueTask ExcludeAsync(CancellationToken cancellation)
    {
        if (_group.Status is null)
        {
            await UpdateStatusAsync(cancellation).ConfigureAwait(false);
        }

        if (!AreExcluded && FindSelf() is { } self)
        {
            try
            {
                await _group.ChangeMembershipAsync(MembershipChange.Update(self), cancellation).ConfigureAwait(false);
            }
            catch (RaftException exception) when (exception.Code == RaftErrorCode.InvalidChange)
            {
                // Another request or the leader may have added the address first.
                await UpdateStatusAsync(cancellation).ConfigureAwait(false);
                if (!AreExcluded)
                {
                    throw;
                }
            }
        }

        _areExcluded = true;
    }

    // After a linearizable read, this store knows what was committed before.
    private async ValueTask UpdateStatusAsync(CancellationToken cancellation) => await _group.ReadAsync(
        EtcdCodec.Encode(EtcdQueryKind.Status, []), ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);

    private bool AreExcluded => _group.Status is { IsConfigurationCommitted: true } status
        && ConfigurationCodec.FormatOf(status.Configuration) >= ConfigurationCodec.RolesFormat;

    // Returns null if this member has no address that others can use. Then it is the only member.
    private Member? FindSelf()
    {
        foreach (var member in _address is null || _group.Status is not { } status ? [] : status.Configuration.Members)
        {
            if (member.Store.Value == _member)
            {
                return member with { Address = _address };
            }
        }

        return null;
    }
}
