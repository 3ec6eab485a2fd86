using Google.Protobuf;
using Sampan.Grpc;

namespace Sampan.Kubernetes.Kms;

/// <summary>Answers the calls of an API server from memory, so an outage of the cluster does not affect them.</summary>
internal sealed class KmsService(KeyFollower keys)
{
    /// <summary>
    /// The annotation with the encrypted key, which Kubernetes stores with each secret. An API server keeps using a key
    /// for up to three minutes without asking its plug-in. If the cluster is meanwhile restored from an earlier backup
    /// and the plug-in exits, this is the only copy of the key.
    /// </summary>
    public const string KeyAnnotation = "key.kms.sampan";

    /// <summary>Creates the gRPC service.</summary>
    public GrpcServiceDefinition Build() => new GrpcServiceBuilder(
            KmsReflection.Descriptor.Services[0], GrpcServiceBuilder.Anyone)
        .Unary<StatusRequest, StatusResponse>("Status", (_, _) => ValueTask.FromResult(Status()))
        .Unary<EncryptRequest, EncryptResponse>("Encrypt", (request, _) => ValueTask.FromResult(Encrypt(request)))
        .Unary<DecryptRequest, DecryptResponse>("Decrypt", DecryptAsync)
        .Build();

    private StatusResponse Status()
    {
        var ring = keys.Ring;
        return ring.Current is { } key
            ? new StatusResponse { Version = "v2", Healthz = "ok", KeyId = key.Id }
            : new StatusResponse { Version = "v2", Healthz = ring.Problem };
    }

    private EncryptResponse Encrypt(EncryptRequest request)
    {
        if (request.Plaintext.Length > KmsKey.PlainBytesMax)
        {
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument,
                $"plaintext has {request.Plaintext.Length} bytes; the limit is {KmsKey.PlainBytesMax}.");
        }

        var ring = keys.Ring;
        var key = ring.Current ?? throw new GrpcException(GrpcStatusCode.FailedPrecondition, $"{ring.Problem}");
        return new EncryptResponse
        {
            KeyId = key.Id,
            Ciphertext = ByteString.CopyFrom(key.Encrypt(request.Plaintext.Span)),
            Annotations = { [KeyAnnotation] = ByteString.CopyFromUtf8(key.Sealed) },
        };
    }

    private async ValueTask<DecryptResponse> DecryptAsync(DecryptRequest request, GrpcCall call)
    {
        var id = KmsKey.IsId(request.KeyId) ? request.KeyId : throw new GrpcException(
            GrpcStatusCode.InvalidArgument,
            $"key_id is '{PlainText.Name(request.KeyId)}', so another plug-in has encrypted this secret.");
        try
        {
            var copy = request.Annotations.GetValueOrDefault(KeyAnnotation, ByteString.Empty).ToStringUtf8();
            var key = await keys.FindAsync(id, copy, call.Cancellation).ConfigureAwait(false)
                ?? throw new GrpcException(
                    GrpcStatusCode.NotFound, $"The key {id} is missing, or is not encrypted for this plug-in.");
            var plain = key.Decrypt(request.Ciphertext.Span) ?? throw new GrpcException(
                GrpcStatusCode.InvalidArgument, $"The ciphertext is damaged, or does not belong to the key {id}.");
            return new DecryptResponse { Plaintext = UnsafeByteOperations.UnsafeWrap(plain) };
        }
        catch (EtcdException exception)
        {
            throw new GrpcException(
                GrpcStatusCode.Unavailable, $"Cannot read the key {id}: {exception.Message}", exception);
        }
    }
}
