using Google.Protobuf;
using Sampan.Answers;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Regions;
using Sampan.Server.Queue;
using Sampan.Server.Stores;
using Sampan.Wire;

namespace Sampan.Server.KeyValues;

/// <summary>
/// The service <c>Groups</c> for the groups beside etcd's, which <c>SampanClient</c> and <c>sampan group</c> use.
/// </summary>
internal sealed class ServerGroupService(
    GroupRequests requests,
    KeyRights rights,
    UserSessions sessions,
    EtcdPart etcd,
    QueueStore queue,
    Func<WriteGate> createGate)
{
    // Groups share their gates, because a client can name any ID. A slow group delays only those with the same gate.
    private readonly WriteGate[] _gates = [.. Enumerable.Range(0, 64).Select(_ => createGate())];

    /// <summary>Builds the service.</summary>
    public GrpcServiceDefinition Build() => new GrpcServiceBuilder(
            GroupsReflection.Descriptor.Services[0], rights.RequireUserAsync)
        .Unary<ProposeRequest, ProposeResponse>("Propose", (request, call) => AnswerAsync(
            request.Group, call, group => ProposeAsync(group, request, call)))
        .Unary<ReadRequest, ReadResponse>("Read", (request, call) => AnswerAsync(
            request.Group, call, group => ReadAsync(group, request, call)))
        .Unary<PollRequest, PollResponse>("Poll", (request, call) => AnswerAsync(
            request.Group, call, group => PollAsync(group, request, call)))
        .Streaming<BatchRequest, BatchResponse>("Batch", BatchAsync)
        .Streaming<ExportRequest, SaveResponse>("Export", ExportAsync)
        .Unary<AddressesRequest, AddressesResponse>("Addresses", (_, call) => AnswerAsync(
            EtcdGroup.Id.Value,
            call,
            async _ => new AddressesResponse
            {
                Urls = { await etcd.ReadClientUrlsAsync(call.Cancellation).ConfigureAwait(false) },
            }))
        .For(rights.RequireRootAsync)
        .Unary<StatusRequest, StatusResponse>("Status", (request, call) => AnswerAsync(
            request.Group, call, _ => requests.DescribeAsync(request, call.Cancellation)))
        .Unary<ChangeRequest, ChangeResponse>("Change", (request, call) => AnswerAsync(request.Group, call, group =>
        {
            RequireOther(group, "sampan member");
            return requests.ChangeAsync(request, call.Cancellation);
        }))
        .Streaming<SaveRequest, SaveResponse>("Save", async (messages, responses, call) =>
        {
            var request = await messages.ReadAsync().ConfigureAwait(false) ?? new SaveRequest();
            await AnswerAsync(
                request.Group,
                call,
                async group =>
                {
                    RequireOther(group, "sampan snapshot save");
                    RefuseQueue(group);
                    rights.Audit(call, "backup", request.Group == 0 ? "of the cluster" : $"of group {group}");
                    await requests.SaveAsync(
                        request, part => responses.WriteAsync(part).AsTask(), call.Cancellation).ConfigureAwait(false);
                    return true;
                }).ConfigureAwait(false);
        })
        .Build();

    /// <summary>Returns the end of a failed call, with more trailers.</summary>
    public static GrpcException Convert(
        FailedCall failure, RaftException cause, params IReadOnlyList<KeyValuePair<string, string>> more) =>
        new((GrpcStatusCode)failure.Status, failure.Message, cause) { Trailers = [.. failure.Trailers, .. more] };

    private static void RequireOther(GroupId group, string command)
    {
        if (group == EtcdGroup.Id)
        {
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument, $"group {group} has etcd's data: use `{command}`");
        }
    }

    // The snapshot of a queue region only names its files, and a catalog without the regions would name lost topics.
    private static void RefuseQueue(GroupId group)
    {
        if (QueuePart.Has(group))
        {
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument, $"group {group} belongs to the message queue: use `sampan backup`");
        }
    }

    private static BatchResponse Protect(
        BatchResponse response, BatchRequest request, AuthUser? user, SessionCipher? cipher)
    {
        foreach (var answer in response.Answers)
        {
            var item = request.Items[answer.Item];
            answer.Result = KeyRights.Cut(user, item.Group, item.Request, answer.Result);
            if (cipher is not null && !item.IsQuery)
            {
                answer.Result = cipher.Encrypt(item.Group, answer.Result);
            }
        }

        return response;
    }

    // The last answers leave in one packet with the end of the call. The call then drains large ones.
    private static Task SendAsync(GrpcStreamWriter<BatchResponse> responses, BatchResponse response, bool isLast)
    {
        responses.Write(response);
        return isLast ? Task.CompletedTask : responses.FlushAsync().AsTask();
    }

    private ClientChannel Open(GroupId group, ResponseLease response, WriteCaller caller) =>
        new(requests.Open(group), response, caller, _gates[group.Value % (ulong)_gates.Length]);

    private async Task<ProposeResponse> ProposeAsync(GroupId group, ProposeRequest request, GrpcCall call)
    {
        var user = rights.Check(call, group, request.Command.Memory, isCommand: true);
        var cipher = await sessions.FindCipherAsync(user, call.Cancellation).ConfigureAwait(false);
        request.Command = cipher?.Decrypt(request.Group, request.Command) ?? request.Command;
        Receive(call, user, group, request.Command.Memory);
        var response = await requests
            .ProposeAsync(request, id => Open(id, call.Response, ClientLimits.CallerOf(call)), call.Cancellation)
            .ConfigureAwait(false);
        response.Result = KeyRights.Cut(user, request.Group, request.Command, response.Result);
        response.Result = cipher?.Encrypt(request.Group, response.Result) ?? response.Result;
        return response;
    }

    private async Task<ReadResponse> ReadAsync(GroupId group, ReadRequest request, GrpcCall call)
    {
        var user = rights.Check(call, group, request.Query.Memory, isCommand: false);
        var response = await requests
            .ReadAsync(request, id => Open(id, call.Response, ClientLimits.CallerOf(call)), call.Cancellation)
            .ConfigureAwait(false);
        response.Answer = KeyRights.Cut(user, request.Group, request.Query, response.Answer);
        return response;
    }

    private async Task<PollResponse> PollAsync(GroupId group, PollRequest request, GrpcCall call)
    {
        var poll = GroupRequests.PollOf(request);
        KeyRange? keys = KeyValuePart.Has(group) && group != RegionNumber.Placement ? poll.Keys : null;
        await rights.CheckWatchAsync(call, keys).ConfigureAwait(false);

        // The poll waits without a reservation. If its answer does not fit, the repeated poll needs no wait.
        return await new ClientLimits(call.Response, ClientLimits.CallerOf(call))
            .ReadAsync(expectedBytes: 0, AskAsync, static response => response.Answer.Length, call.Cancellation)
            .ConfigureAwait(false);

        async Task<PollResponse> AskAsync()
        {
            var answer = await requests.PollAsync(request.Group, poll, call.Cancellation).ConfigureAwait(false);
            var user = await rights.CheckWatchAsync(call, keys).ConfigureAwait(false);
            var refusal = UnsafeByteOperations.UnsafeWrap(answer.Refusal);
            return GroupRequests.Encode(
                answer with { Refusal = KeyRights.Cut(user, request.Group, ByteString.Empty, refusal).Memory });
        }
    }

    private void Receive(GrpcCall call, AuthUser? user, GroupId group, ReadOnlyMemory<byte> command)
    {
        if (KeyValuePart.Has(group))
        {
            // The command waits for its topics when it is proposed, so the other commands of a batch do not.
            queue.Outbox.BeginFirstUse(command, user is null ? KafkaRights.All : KafkaUsers.RightsOf(user));
        }

        if (AuditedCommand.Of(group, command, queue.Catalog) is { } audited
            && rights.ObjectionTo(user, group, command, isCommand: true) is null)
        {
            rights.Audit(call, audited.Kind, audited.Subject, audited.IsFrequent);
        }
    }

    private async Task ExportAsync(
        GrpcStreamReader<ExportRequest> messages, GrpcStreamWriter<SaveResponse> responses, GrpcCall call)
    {
        var request = await messages.ReadAsync().ConfigureAwait(false) ?? new ExportRequest();
        await AnswerAsync(
            request.Group,
            call,
            async _ =>
            {
                var keys = new RequestedKeys(KeyRange.Prefix(request.Prefix.Memory), IsWrite: false);
                rights.Check(call, [keys]);
                await requests.ExportAsync(request, part => responses.WriteAsync(part).AsTask(), call.Cancellation)
                    .ConfigureAwait(false);
                return true;
            }).ConfigureAwait(false);
    }

    private async Task BatchAsync(
        GrpcStreamReader<BatchRequest> messages, GrpcStreamWriter<BatchResponse> responses, GrpcCall call)
    {
        var request = await messages.ReadAsync().ConfigureAwait(false) ?? new BatchRequest();
        var user = KeyRights.LimitedUserOf(call);
        var caller = ClientLimits.CallerOf(call);
        var leases = new ResponseLease?[request.Items.Count];
        try
        {
            var commands = request.Items.Where(item => !item.IsQuery);
            var cipher = await sessions.FindCipherAsync(commands.Any() ? user : null, call.Cancellation)
                .ConfigureAwait(false);
            foreach (var item in commands)
            {
                item.Request = cipher?.Decrypt(item.Group, item.Request) ?? item.Request;
                Receive(call, user, new GroupId(item.Group), item.Request.Memory);
            }

            await requests.BatchAsync(
                request,
                item => rights.AuditDenial(
                    call, user, rights.ObjectionTo(user, new(item.Group), item.Request.Memory, !item.IsQuery)),
                (item, group) => Open(group, leases[item] = call.OpenLease(), caller),
                async (response, isLast) =>
                {
                    await SendAsync(responses, Protect(response, request, user, cipher), isLast).ConfigureAwait(false);
                    foreach (var answer in response.Answers)
                    {
                        leases[answer.Item]?.Dispose();
                    }
                },
                call.Cancellation).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            throw Convert(new FailedCall(exception), exception);
        }
        finally
        {
            Array.ForEach(leases, lease => lease?.Dispose());
        }
    }

    private async ValueTask<TResponse> AnswerAsync<TResponse>(
        ulong group, GrpcCall call, Func<GroupId, Task<TResponse>> answer)
    {
        try
        {
            var response = await answer(new GroupId(group)).ConfigureAwait(false);
            foreach (var (name, value) in requests.TrailersOf(group))
            {
                call.AddTrailer(name, value);
            }

            return response;
        }
        catch (RaftException exception)
        {
            throw Convert(requests.Explain(group, exception), exception, requests.TrailersOf(group));
        }
    }
}
