using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Sampan.Answers;
using Sampan.Wire;

namespace Sampan.Serving;

/// <summary>Passes the requests of programs in other languages to the key-value store.</summary>
[BindServiceMethod(typeof(KeyValueService), nameof(Bind))]
internal sealed class KeyValueService(KeyValueStore store, IHostApplicationLifetime lifetime) : Kv.KvBase
{
    private readonly KeyValueRequests _requests = new(store);

    /// <summary>Adds the methods. gRPC calls this.</summary>
    public static void Bind(ServiceBinderBase binder, Kv.KvBase service) =>
        Kv.BindService(new LimitedBinder(binder, Kv.Descriptor), service);

    /// <inheritdoc/>
    public override Task<GetResponse> Get(GetRequest request, ServerCallContext context) =>
        CallAnswers.RunAsync(context, ended => _requests.GetAsync(request, ended), failure => new(failure));

    /// <inheritdoc/>
    public override Task<ScanResponse> Scan(ScanRequest request, ServerCallContext context) =>
        CallAnswers.RunAsync(context, ended => _requests.ScanAsync(request, ended), failure => new(failure));

    /// <inheritdoc/>
    public override Task<WriteResponse> Write(WriteRequest request, ServerCallContext context) =>
        CallAnswers.RunAsync(context, ended => _requests.WriteAsync(request, ended), failure => new(failure));

    /// <inheritdoc/>
    public override Task Watch(
        WatchRequest request, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context) =>
        CallAnswers.RunAsync(context, ended => WatchAsync(request, responseStream, ended), failure => new(failure));

    private async Task<bool> WatchAsync(
        WatchRequest request, IServerStreamWriter<WatchResponse> responses, CancellationToken cancellation)
    {
        // The web server waits for open calls before it stops.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lifetime.ApplicationStopping);
        try
        {
            await _requests.WatchAsync(KeyValueRequests.RangeOf(request), SendAsync, ended.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The application is stopping."));
        }

        async Task SendAsync(Func<Task<WatchResponse>> read) =>
            await responses.WriteAsync(await read().ConfigureAwait(false), ended.Token).ConfigureAwait(false);
    }
}
