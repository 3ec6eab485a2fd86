using System.Text;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Running;
using Sampan.Server.Alarms;
using Sampan.Server.Parts;

namespace Sampan.Server.KeyValues;

/// <summary>
/// A rescue can bring back earlier records of sagas. They must wait for an operator, as after a restore.
/// </summary>
internal static class SagaRescue
{
    /// <summary>Marks each root that has sagas among some keys, before these keys become available.</summary>
    public static async Task MarkAsync(MemberCore member, KeyRange rescued, CancellationToken stop)
    {
        var etcd = member.CreateEtcdClient();
        var query = EtcdCodec.Encode(EtcdQueryKind.History, []);
        List<string> roots;
        using (var view = StoreAlarms.ViewOf(
            await etcd.ReadAsync(query, ReadConsistency.Linearizable, stop).ConfigureAwait(false)))
        {
            var keys = view.Pairs().TakeWhile(pair => !pair.IsHistory).Select(pair => pair.Key);
            roots = [.. keys.Select(key => FindRoot(key, rescued)).OfType<string>().Distinct(StringComparer.Ordinal)];
        }

        foreach (var root in roots)
        {
            var put = new PutRequest
            {
                Key = ByteString.CopyFromUtf8(ConnectedCluster.RestoredKeyOf(root)),
                Value = ByteString.CopyFromUtf8(FormattableString.Invariant($"{member.Host.NextRandom():x}")),
            };
            var command = new Caller(AuthState.Root, Caller.ByCertificate)
                .Wrap((byte)EtcdCommandKind.ByCaller, EtcdCodec.Encode(EtcdCommandKind.Put, put.ToByteArray()));
            var applied = await etcd.ProposeAsync(command, stop).ConfigureAwait(false);
            if (EtcdCodec.Decode(applied.Result, out _) is not EtcdError.None and var error)
            {
                throw new RaftException(
                    RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"the sagas cannot be paused: {error}");
            }
        }
    }

    private static string? FindRoot(ReadOnlyMemory<byte> key, KeyRange rescued)
    {
        if (!key.Span.EndsWith("/moved"u8)
            || Encoding.UTF8.GetString(key.Span).Split('/') is not ["", _, .., "sagas", _, _] parts)
        {
            return null;
        }

        var sagas = KeyRange.Prefix(key[..^"moved".Length]);
        return sagas.IsBeforeEnd(rescued.Start.Span) && rescued.IsBeforeEnd(sagas.Start.Span)
            ? string.Join('/', parts[..^3])
            : null;
    }
}
