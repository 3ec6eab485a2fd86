using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Runtime.Members;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Member = Sampan.Protocol.Etcd.Member;

namespace Sampan.Etcd.Members;

/// <summary>
/// The Cluster service: lists and changes the members. A new member receives the log as a learner. If it was not added
/// as one, <see cref="VoterPromotion"/> makes it a voter when it has caught up. So a member that never starts does not
/// count for the quorum, unlike in etcd.
/// </summary>
internal sealed class ClusterService
{
    private readonly EtcdRequests _requests;
    private readonly AuditLog _log;

    /// <summary>Creates the service.</summary>
    public ClusterService(EtcdRequests requests, AuditLog log)
    {
        _requests = requests;
        _log = log;
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, GrpcServiceBuilder.Anyone)
        .Parsed("MemberList", MemberListRequest.Parser, ListAsync)
        .For(_requests.RequireCallerAsync)
        .Parsed("MemberAdd", MemberAddRequest.Parser, AddAsync)
        .Parsed("MemberRemove", MemberRemoveRequest.Parser, RemoveAsync)
        .Parsed("MemberUpdate", MemberUpdateRequest.Parser, UpdateAsync)
        .Parsed("MemberPromote", MemberPromoteRequest.Parser, PromoteAsync)
        .Build();

    private async ValueTask<MemberListResponse> ListAsync(MemberListRequest request, GrpcCall call)
    {
        _requests.RequireLeader(call);
        var (response, _) = await ReadAsync(request.Linearizable, call).ConfigureAwait(false);

        // Such a member was removed and is about to stop, or has not joined yet.
        return response.Members.Count == 0 ? throw EtcdErrors.Stopped : response;
    }

    private async ValueTask<MemberAddResponse> AddAsync(MemberAddRequest request, GrpcCall call)
    {
        var address = AddressOf(request.PeerURLs);
        var (before, records) = await ReadForChangeAsync(call).ConfigureAwait(false);
        if (_requests.Options.IsStrict)
        {
            Quorum.CheckAddition(before, request.IsLearner, _requests.Options);
        }

        RequireNewUrls(request.PeerURLs, before);
        if (request.IsLearner && before.Any(other => other.IsLearner))
        {
            throw EtcdErrors.TooManyLearners;
        }

        // Records of removed members are kept, so their IDs are not used again.
        var member = new Member
        {
            ID = NewId(records),
            PeerURLs = { request.PeerURLs },
            IsLearner = request.IsLearner,
        };
        var caller = _requests.Callers.Describe(call);
        await PublishAsync(member, call).ConfigureAwait(false);
        // The store and the replica of a member have the same ID.
        var learner = new Model.Member(new ReplicaId(member.ID), new StoreId(member.ID)) { Address = address };
        await _requests.ChangeAsync(MembershipChange.AddLearner(learner), call).ConfigureAwait(false);

        // Clients list the members of this store next, so it must know the new one.
        var after = (await ReadAsync(isLinearizable: true, call).ConfigureAwait(false)).Response;
        if (UsesAny(after.Members.Where(other => other.ID != member.ID), request.PeerURLs))
        {
            // An earlier attempt of the caller has taken effect meanwhile. One of the two would never start.
            await _requests.ChangeAsync(MembershipChange.Remove(learner.Store), call).ConfigureAwait(false);
            throw EtcdErrors.PeerUrlExists;
        }

        _log.Changed(
            caller, $"added the {(member.IsLearner ? "learner" : "member")} {member.ID:x} at {member.PeerURLs[0]}");
        return new MemberAddResponse { Header = after.Header, Member = member, Members = { after.Members } };
    }

    private async ValueTask<MemberRemoveResponse> RemoveAsync(MemberRemoveRequest request, GrpcCall call)
    {
        var (before, records) = await ReadForChangeAsync(call).ConfigureAwait(false);
        var removed = Find(before, request.ID);
        if (_requests.Options.IsStrict)
        {
            Quorum.CheckRemoval(before, removed, _requests.Options);
            foreach (var group in _requests.Options.GroupsWithAllMembers.Where(
                group => records.Contains(group.Value)))
            {
                Quorum.CheckRemoval(before, removed, _requests.StatusOf(group)?.Configuration);
            }
        }

        var caller = _requests.Callers.Describe(call);
        await (_requests.Options.IsStrict
            ? _requests.Options.GuardRemovalAsync(request.ID, ChangeAsync, call.Cancellation)
            : ChangeAsync()).ConfigureAwait(false);
        return new MemberRemoveResponse
        {
            Header = _requests.BareHeader,
            Members = { before.Where(member => member.ID != request.ID) },
        };

        async Task ChangeAsync()
        {
            if (_requests.LeaderId == request.ID)
            {
                await HandOverAsync(call).ConfigureAwait(false);
            }

            await _requests.ChangeAsync(MembershipChange.Remove(new StoreId(request.ID)), call).ConfigureAwait(false);
            _log.Changed(caller, $"removed the member {request.ID:x} ({removed.Name})");
        }
    }

    private async ValueTask<MemberUpdateResponse> UpdateAsync(MemberUpdateRequest request, GrpcCall call)
    {
        var address = AddressOf(request.PeerURLs);
        var (before, _) = await ReadForChangeAsync(call).ConfigureAwait(false);
        var member = Find(before, request.ID);
        RequireNewUrls(request.PeerURLs, before.Where(other => other.ID != request.ID));
        var caller = _requests.Callers.Describe(call);
        member.PeerURLs.Clear();
        member.PeerURLs.Add(request.PeerURLs);
        await PublishAsync(member, call).ConfigureAwait(false);
        // A member that runs reports its address itself, and the leader records that. One that has not started yet is
        // found by this address.
        if (TryFindReplica(request.ID, out var known)
            && !string.Equals(known.Address, address, StringComparison.Ordinal))
        {
            await _requests.ChangeAsync(MembershipChange.Update(known with { Address = address }), call)
                .ConfigureAwait(false);
        }

        _log.Changed(caller, $"changed the URL of the member {request.ID:x} ({member.Name}) to {member.PeerURLs[0]}");
        return new MemberUpdateResponse { Header = _requests.BareHeader, Members = { before } };
    }

    private async ValueTask<MemberPromoteResponse> PromoteAsync(MemberPromoteRequest request, GrpcCall call)
    {
        var (before, _) = await ReadForChangeAsync(call).ConfigureAwait(false);
        var member = Find(before, request.ID);
        if (!member.IsLearner)
        {
            throw EtcdErrors.NotLearner;
        }

        var caller = _requests.Callers.Describe(call);
        await _requests.ChangeAsync(MembershipChange.Promote(new StoreId(request.ID)), call).ConfigureAwait(false);
        _log.Changed(caller, $"promoted the learner {request.ID:x} ({member.Name})");
        member.IsLearner = false;
        return new MemberPromoteResponse { Header = _requests.BareHeader, Members = { before } };
    }

    // Returns the members, and the IDs of all that there ever were and of further groups. Only the role root may change
    // members. After a linearizable read, this store knows the current users.
    private async ValueTask<(IReadOnlyList<Member> Members, HashSet<ulong> Records)> ReadForChangeAsync(GrpcCall call)
    {
        _requests.RequireLeader(call);
        var (response, records) = await ReadAsync(isLinearizable: true, call).ConfigureAwait(false);
        _requests.Callers.RequireRoot(call);
        return (response.Members, records);
    }

    private async ValueTask<(MemberListResponse Response, HashSet<ulong> Records)> ReadAsync(
        bool isLinearizable, GrpcCall call)
    {
        // The group's configuration also contains the members, so a store without data lists them without names and
        // client URLs.
        var (bytes, _) = isLinearizable
            ? (await _requests.ReadAsync(EtcdQueryKind.MemberList, default, ReadConsistency.Linearizable, call)
                .ConfigureAwait(false), null)
            : await _requests.ReadLocalAsync(EtcdQueryKind.MemberList, call.Cancellation).ConfigureAwait(false);
        var response = EtcdRequests.Parse(MemberListResponse.Parser, bytes);
        response.Header ??= _requests.BareHeader;
        response.Header.Revision = 0;
        var told = response.Members.ToDictionary(member => member.ID);
        var configuration = _requests.Status?.Configuration;
        response.Members.Clear();
        foreach (var member in configuration is null ? [] : configuration.Members)
        {
            // A member that has never started has no name and no client URLs.
            var id = member.Store.Value;
            var shown = told.GetValueOrDefault(id) ?? new Member
            {
                ID = id,
                PeerURLs = { _requests.Options.PeerUrls.GetValueOrDefault(id) ?? [] },
                IsLearner = true,
            };
            shown.IsLearner &= configuration?.IsLearner(member.Replica) == true;
            response.Members.Add(shown);
        }

        return (response, [.. told.Keys]);
    }

    private ValueTask<ReadOnlyMemory<byte>> PublishAsync(Member member, GrpcCall call) =>
        _requests.ProposeAsync(EtcdCommandKind.PublishMember, member.ToByteArray(), call);

    // Without a transfer, the others would wait for an election timeout. If none can lead now, the removal decides.
    private async ValueTask HandOverAsync(GrpcCall call)
    {
        try
        {
            await _requests.TransferAsync(ReplicaId.None, call.Cancellation).ConfigureAwait(false);
        }
        catch (GrpcException)
        {
            // The group elects a leader after the removal.
        }
    }

    private bool TryFindReplica(ulong id, out Model.Member found)
    {
        found = default;
        foreach (var member in _requests.Status is { } status ? status.Configuration.Members : [])
        {
            found = member.Store.Value == id ? member : found;
        }

        return found.Store.Value == id;
    }

    private static Member Find(IReadOnlyList<Member> members, ulong id) =>
        members.FirstOrDefault(member => member.ID == id) ?? throw EtcdErrors.MemberNotFound;

    private ulong NewId(HashSet<ulong> used)
    {
        ulong id;
        do
        {
            id = _requests.Options.NextRandom();
        }
        while (id == 0 || used.Contains(id));

        return id;
    }

    // Returns the address of the first URL. The store of a member listens at one.
    private static string AddressOf(IReadOnlyList<string> urls)
    {
        var addresses = urls.Select(text => Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url.Scheme is "http" or "https" && url.PathAndQuery is "/" && url.Host.Length > 0
            && text.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal)
            && StoreAddress.Of(url).ToString() is var address && StoreAddress.TryParse(address, out _)
                ? address
                : throw EtcdErrors.BadPeerUrls);
        return addresses.ToArray() is [var first, ..] ? first : throw EtcdErrors.BadPeerUrls;
    }

    private static bool UsesAny(IEnumerable<Member> members, IReadOnlyList<string> urls) =>
        members.SelectMany(member => member.PeerURLs).Select(url => new Uri(url).Authority)
            .Intersect(urls.Select(url => new Uri(url).Authority), StringComparer.Ordinal).Any();

    private static void RequireNewUrls(IReadOnlyList<string> urls, IEnumerable<Member> others)
    {
        if (UsesAny(others, urls))
        {
            throw EtcdErrors.PeerUrlExists;
        }
    }
}
