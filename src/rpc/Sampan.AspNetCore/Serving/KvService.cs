using Grpc.Core;
using Sampan.Answers;
using Sampan.Wire;

namespace Sampan.Serving;

/// <summary>Passes the requests of programs in other languages to the key-value store.</summary>
[BindServiceMethod(typeof(KvService), nameof(Bind))]
internal sealed class KvService(KeyValueStore store) : Kv.KvBase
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
}
