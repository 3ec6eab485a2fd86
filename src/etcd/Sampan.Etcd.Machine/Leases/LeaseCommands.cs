using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Messages;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Leases;

/// <summary>Executes the commands and queries for leases.</summary>
internal sealed class LeaseCommands
{
    private readonly EtcdState _state;
    private readonly EtcdMachineOptions _options;
    private readonly EtcdResults _results;
    private readonly ILeaseClock? _observer;

    /// <summary>Creates commands that change this state.</summary>
    public LeaseCommands(EtcdState state, EtcdMachineOptions options, EtcdResults results, ILeaseClock? observer)
    {
        _state = state;
        _options = options;
        _results = results;
        _observer = observer;
        Deletion = new LeaseDeletion(state, observer);
    }

    /// <summary>Ends leases.</summary>
    public LeaseDeletion Deletion { get; }

    /// <summary>
    /// Grants a lease. Its time to live was raised to the minimum before, because members can have different minimums.
    /// </summary>
    public byte[] Grant(LeaseGrantRequest request, in Command command)
    {
        if (request.TTL > LeaseRecord.TtlMax)
        {
            return EtcdResults.Error(EtcdError.TtlTooLarge);
        }

        if (request.TTL <= 0)
        {
            return EtcdResults.Error(EtcdError.Malformed);
        }

        var id = request.ID == 0 ? ChooseId(command) : request.ID;
        var lease = new LeaseRecord(id, request.TTL, command.Position.Index);
        if (!_state.Leases.TryAdd(lease))
        {
            return EtcdResults.Error(EtcdError.LeaseExists);
        }

        _observer?.OnGranted(lease);
        return Response(new LeaseGrantResponse { ID = id, TTL = lease.Ttl }, command.Position.Term);
    }

    /// <summary>Ends a lease at the request of a client.</summary>
    public byte[] Revoke(LeaseRevokeRequest request, ulong term)
    {
        if (!_state.Leases.Contains(request.ID))
        {
            return EtcdResults.Error(EtcdError.LeaseNotFound);
        }

        Deletion.Run(request.ID, hasExpired: false);
        return Response(new LeaseRevokeResponse(), term);
    }

    /// <summary>Renews leases. Those that do not exist are skipped.</summary>
    public byte[] Renew(ReadOnlySpan<byte> message, in Command command, bool isWanted)
    {
        var leases = LeaseCodec.DecodeNumbers(message);
        var ttls = new long[leases.Length];
        for (var i = 0; i < leases.Length; i++)
        {
            ttls[i] = _state.Leases.Renew(leases[i], command.Position.Index);
        }

        _observer?.OnRenewed(leases, command.Position.Index);
        return isWanted
            ? LeaseCodec.EncodeRenewed(new HeaderValues(_state.Keys.Revision, command.Position.Term), ttls)
            : [];
    }

    /// <summary>Answers a query.</summary>
    public void Read(ReadContext context, EtcdQueryKind kind, ReadOnlySpan<byte> message, HeaderValues header)
    {
        switch (kind)
        {
            case EtcdQueryKind.LeaseTimeToLive
                when RequestParsers.TryParse(RequestParsers.LeaseTimeToLive, message, out var lease):
                ReadTimeToLive(context, lease, header);
                break;
            case EtcdQueryKind.LeaseLeases:
                ReadAll(context, header);
                break;
            case EtcdQueryKind.LeaseKeepAlive when LeaseCodec.IsRenewal(message):
                context.Return(KeepAlive(LeaseCodec.DecodeNumbers(message), header));
                break;
            case EtcdQueryKind.LeaseRemaining when LeaseCodec.IsRenewal(message):
                var remaining = _observer?.RemainingOf(LeaseCodec.DecodeNumbers(message)[0], header.Term);
                context.Return(LeaseCodec.EncodeRemaining(remaining));
                break;
            default:
                context.Return(EtcdResults.Error(EtcdError.Malformed));
                break;
        }
    }

    /// <summary>Reports that a snapshot replaced the leases.</summary>
    public void Reset() => _observer?.OnReset(_state.Leases.Copy());

    // Renews leases by the clock of this store, which leads. Without a clock, only the log can.
    private byte[] KeepAlive(long[] leases, HeaderValues header) => LeaseCodec.EncodeRenewed(
        header, _observer?.KeepAlive(leases) ?? [.. leases.Select(_ => LeaseRenewal.NeedsLog)]);

    // Answers with the granted time to live of a lease and, if requested, its keys. The time to live is -1 if the lease
    // does not exist. Otherwise the service adds it, because only the leader knows it.
    private void ReadTimeToLive(ReadContext context, LeaseTimeToLiveRequest request, HeaderValues header)
    {
        var lease = _state.Leases.Find(request.ID);
        var response = new LeaseTimeToLiveResponse
        {
            ID = request.ID,
            GrantedTTL = lease?.Ttl ?? 0,
            TTL = lease is null ? -1 : 0,
        };
        var keys = request.Keys ? _state.Leases.KeysOf(request.ID) : [];
        if (keys.Length > _options.PageKeysMax)
        {
            context.Return(new DeferredAnswer(() => WithKeys(response, keys, header)));
        }
        else
        {
            context.Return(WithKeys(response, keys, header));
        }
    }

    private void ReadAll(ReadContext context, HeaderValues header)
    {
        var leases = _state.Leases.Copy();
        context.Return(new DeferredAnswer(() =>
        {
            var response = new LeaseLeasesResponse();
            response.Leases.AddRange(
                leases.Select(lease => lease.Id).Order().Select(id => new LeaseStatus { ID = id }));
            return _results.SizedResponse(response, header);
        }));
    }

    private ReadOnlyMemory<byte> WithKeys(
        LeaseTimeToLiveResponse response, ReadOnlyMemory<byte>[] keys, HeaderValues header)
    {
        var all = response.Clone();
        all.Keys.AddRange(keys.Select(UnsafeByteOperations.UnsafeWrap));
        return _results.SizedResponse(all, header);
    }

    // Unique as long as the log is. The time distinguishes it from an entry that a recovery of the cluster dropped.
    private long ChooseId(in Command command)
    {
        var prng = new Prng(new Prng(command.Position.Index).Next() ^ (ulong)command.TimeTicks);
        var id = 0L;
        while (id == 0 || _state.Leases.Contains(id))
        {
            id = (long)(prng.Next() >> 1);
        }

        return id;
    }

    private byte[] Response(IMessage response, ulong term) =>
        _results.Response(response, new HeaderValues(_state.Keys.Revision, term));
}
