using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Leases;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Leases;

/// <summary>Asks the leader about leases, because its clock decides when they end. Any thread.</summary>
internal sealed class LeaseRequests(GroupClient group)
{
    /// <summary>
    /// Renews leases in the leader's memory, or in the log if one of them needs it. Repeats the request after the loss
    /// of a leader.
    /// </summary>
    public async Task<LeaseRenewal> RenewAsync(IReadOnlyList<long> leases)
    {
        try
        {
            var query = LeaseCodec.Encode(EtcdQueryKind.LeaseKeepAlive, leases);
            var answer = await AskAsync(query, CancellationToken.None).ConfigureAwait(false);
            var renewed = LeaseCodec.DecodeRenewal(answer.Span);
            if (!renewed.Ttls.Span.Contains(LeaseRenewal.NeedsLog))
            {
                return renewed;
            }

            var applied = await group.ProposeRepeatedlyAsync(
                LeaseCodec.EncodeRenewal(leases), CancellationToken.None).ConfigureAwait(false);
            return LeaseCodec.DecodeRenewal(EtcdRequests.Response(applied.Result).Span);
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    /// <summary>Returns the time until a lease expires; null if it does not exist.</summary>
    public async Task<TimeSpan?> RemainingOfAsync(long lease, CancellationToken cancellation)
    {
        try
        {
            var query = LeaseCodec.Encode(EtcdQueryKind.LeaseRemaining, [lease]);
            var answer = await AskAsync(query, cancellation).ConfigureAwait(false);
            return LeaseCodec.DecodeRemaining(answer.Span);
        }
        catch (RaftException exception)
        {
            throw EtcdErrors.Of(exception);
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> AskAsync(byte[] query, CancellationToken cancellation)
    {
        var read = await group.ReadFromLeaderAsync(query, cancellation).ConfigureAwait(false);
        return EtcdRequests.Response(read.Answer);
    }
}
