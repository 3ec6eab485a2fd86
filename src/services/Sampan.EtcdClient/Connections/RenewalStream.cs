using Grpc.Core;
using Sampan.Protocol.Etcd;

namespace Sampan.Connections;

/// <summary>Renews a lease over one stream. After a failure, or at another member, it opens the next one.</summary>
internal sealed class RenewalStream(long lease) : IDisposable
{
    private Endpoint? _endpoint;
    private AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>? _call;

    /// <summary>Sends one request and returns its answer. One caller at a time uses it.</summary>
    /// <exception cref="RpcException">The member does not answer or has ended the stream.</exception>
    public async Task<LeaseKeepAliveResponse> RenewAsync(Endpoint endpoint, CallOptions options)
    {
        if (_call is null || _endpoint != endpoint)
        {
            Dispose();
            _endpoint = endpoint;

            // The time limit of the options is that of one answer, and not that of the stream.
            _call = endpoint.Invoker.AsyncDuplexStreamingCall(
                EtcdMethods.LeaseKeepAlive, host: null, new CallOptions(options.Headers));
        }

        var isAnswered = false;
        try
        {
            await _call.RequestStream.WriteAsync(
                new LeaseKeepAliveRequest { ID = lease }, options.CancellationToken).ConfigureAwait(false);
            isAnswered = await _call.ResponseStream.MoveNext(options.CancellationToken).ConfigureAwait(false);
            return isAnswered
                ? _call.ResponseStream.Current
                : throw new RpcException(new Status(StatusCode.Unavailable, "the server ended the call"));
        }
        catch (IOException exception)
        {
            // The gRPC client throws this if the connection breaks during the write.
            throw new RpcException(new Status(StatusCode.Unavailable, exception.Message, exception));
        }
        catch (HttpRequestException exception)
        {
            // It throws this if a stopping member has refused the stream.
            throw new RpcException(new Status(StatusCode.Unavailable, exception.Message, exception));
        }
        finally
        {
            if (!isAnswered)
            {
                Dispose();
            }
        }
    }

    /// <summary>Ends the stream.</summary>
    public void Dispose()
    {
        _call?.Dispose();
        _call = null;
    }
}
