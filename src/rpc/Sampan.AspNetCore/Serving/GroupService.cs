using Grpc.Core;
using Sampan.Answers;
using Sampan.GroupAccess;
using Sampan.Members;
using Sampan.Wire;

namespace Sampan.Serving;

/// <summary>Passes the requests of clients to the groups of the store.</summary>
[BindServiceMethod(typeof(GroupService), nameof(Bind))]
internal sealed class GroupService(SampanStore store) : Groups.GroupsBase
{
    private readonly GroupRequests _requests = new(
        store.Host,
        store.Options.Store,
        store.Find,
        group => store.Find(group)?.ChannelTo(group, store.Host) ?? new LocalChannel(group, store.Host))
    {
        KeepStateAsync = store.KeepStateAsync,
        ReadmitAsync = store.ReadmitAsync,
        DrainAsync = store.DrainAsync,
        FindMember = store.Routes.FirstOf,
    };

    /// <summary>Adds the methods. gRPC calls this.</summary>
    public static void Bind(ServiceBinderBase binder, Groups.GroupsBase service) =>
        Groups.BindService(new LimitedBinder(binder, Groups.Descriptor), service);

    /// <inheritdoc/>
    public override Task<ProposeResponse> Propose(ProposeRequest request, ServerCallContext context) =>
        AnswerAsync(request.Group, context, ended => _requests.ProposeAsync(request, ended));

    /// <inheritdoc/>
    public override Task ProposeRun(
        RunRequest request, IServerStreamWriter<RunResponse> responseStream, ServerCallContext context) =>
        AnswerAsync(request.Group, context, async ended =>
        {
            await _requests.ProposeAsync(request, part => responseStream.WriteAsync(part), ended).ConfigureAwait(false);
            return true;
        });

    /// <inheritdoc/>
    public override Task<ReadResponse> Read(ReadRequest request, ServerCallContext context) =>
        AnswerAsync(request.Group, context, ended => _requests.ReadAsync(request, ended));

    /// <inheritdoc/>
    public override Task<PollResponse> Poll(PollRequest request, ServerCallContext context) =>
        AnswerAsync(request.Group, context, async ended => GroupRequests.Encode(
            await _requests.PollAsync(request.Group, GroupRequests.PollOf(request), ended).ConfigureAwait(false)));

    /// <inheritdoc/>
    public override Task Batch(
        BatchRequest request, IServerStreamWriter<BatchResponse> responseStream, ServerCallContext context) =>
        CallAnswers.RunAsync(
            context,
            async ended =>
            {
                await _requests.BatchAsync(
                    request,
                    _ => null,
                    (_, group) => _requests.Open(group),
                    (part, _) => responseStream.WriteAsync(part),
                    ended).ConfigureAwait(false);
                return true;
            },
            failure => new FailedCall(failure));

    /// <inheritdoc/>
    public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context) =>
        AnswerAsync(request.Group, context, ended => _requests.DescribeAsync(request, ended));

    /// <inheritdoc/>
    public override Task<ChangeResponse> Change(ChangeRequest request, ServerCallContext context) =>
        AnswerAsync(request.Group, context, ended => _requests.ChangeAsync(request, ended));

    /// <inheritdoc/>
    public override Task Save(
        SaveRequest request, IServerStreamWriter<SaveResponse> responseStream, ServerCallContext context) =>
        AnswerAsync(request.Group, context, async ended =>
        {
            await _requests.SaveAsync(request, part => responseStream.WriteAsync(part, ended), ended)
                .ConfigureAwait(false);
            return true;
        });

    /// <inheritdoc/>
    public override Task<ListResponse> List(ListRequest request, ServerCallContext context) =>
        AnswerAsync(group: 0, context, async ended =>
        {
            var found = await GroupInventory.TakeAsync(store, ended).ConfigureAwait(false);
            return new ListResponse
            {
                Groups = { found.Groups },
                SilentStores = { found.SilentStores },
                HasKeyValues = found.HasKeyValues,
            };
        });

    /// <inheritdoc/>
    public override Task Export(
        ExportRequest request, IServerStreamWriter<SaveResponse> responseStream, ServerCallContext context) =>
        AnswerAsync(request.Group, context, async ended =>
        {
            await _requests.ExportAsync(request, part => responseStream.WriteAsync(part, ended), ended)
                .ConfigureAwait(false);
            return true;
        });

    /// <summary>Only the application knows at which addresses it serves clients.</summary>
    public override Task<AddressesResponse> Addresses(AddressesRequest request, ServerCallContext context) =>
        Task.FromResult(new AddressesResponse());

    private async Task<TResponse> AnswerAsync<TResponse>(
        ulong group, ServerCallContext context, Func<CancellationToken, Task<TResponse>> answer)
    {
        try
        {
            return await CallAnswers.RunAsync(context, answer, failure => _requests.Explain(group, failure))
                .ConfigureAwait(false);
        }
        finally
        {
            CallAnswers.AddTo(context.ResponseTrailers, _requests.TrailersOf(group));
        }
    }
}
