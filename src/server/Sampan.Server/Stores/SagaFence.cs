using System.Text;
using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server.Alarms;
using Sampan.Server.Parts;

namespace Sampan.Server.Stores;

/// <summary>
/// Keeps instances of version 0.4 from running sagas that have moved to the key-value store. They would not find the
/// IDs that have run there. Such an instance writes no saga without its key <c>sagas/NAME/instances/ID</c>.
/// Signals, requests and decisions need no such key, and the migration would miss them.
/// </summary>
internal sealed class SagaFence(MemberCore member)
{
    /// <summary>See <see cref="Etcd.EtcdServiceOptions.FindTxnGuard"/>.</summary>
    public Func<CancellationToken, Task>? FindGuard(TxnRequest txn)
    {
        foreach (var operation in txn.Success)
        {
            if (operation.RequestPut is { } put && put.Key.Span.IndexOf("/sagas/"u8) > 0
                && FindGuard(txn, Encoding.UTF8.GetString(put.Key.Span).Split('/')) is { } guard)
            {
                return guard;
            }
        }

        return null;
    }

    private Func<CancellationToken, Task>? FindGuard(TxnRequest txn, string[] key) => key switch
    {
        ["", _, .., "sagas", _, "instances" or "requests" or "decisions", _] =>
            stop => RequireUnmovedAsync(txn, key[..^2], stop),
        ["", _, .., "sagas", _, "signals", _, _] => stop => RequireUnmovedAsync(txn, key[..^3], stop),
        ["", _, .., "sagas", _, "moved"] => RequireUpgradedAsync,
        _ => null,
    };

    // The read only gives the instance a message. The condition also covers a migration that begins meanwhile.
    private async Task RequireUnmovedAsync(TxnRequest txn, string[] saga, CancellationToken stop)
    {
        var moved = $"{string.Join('/', saga)}/moved";
        var query = EtcdCodec.Encode(EtcdQueryKind.History, []);
        using var view = StoreAlarms.ViewOf(
            await member.CreateEtcdClient().ReadAsync(query, ReadConsistency.Local, stop).ConfigureAwait(false));
        if (StoreAlarms.Find(view, moved) is not null)
        {
            throw new GrpcException(
                GrpcStatusCode.FailedPrecondition,
                $"The sagas {PlainText.Name(saga[^1])} have moved to the key-value store. Only Sampan 0.5 or later "
                + "can change them.");
        }

        txn.Compare.Add(new Compare
        {
            Key = ByteString.CopyFromUtf8(moved),
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = 0,
        });
    }

    // A member of version 0.4 has no such fence.
    private async Task RequireUpgradedAsync(CancellationToken stop)
    {
        if (member.Host.StatusOf(EtcdGroup.Id)?.Configuration is { } members
            && await member.Host.Features.FindOlderAsync(Feature.SagaFence, members, stop).ConfigureAwait(false)
                is { } older)
        {
            throw new GrpcException(
                GrpcStatusCode.FailedPrecondition,
                $"Member {member.Text.NameOf(older.Value)} runs an earlier release, and sagas need 0.5: upgrade it.");
        }
    }
}
