using Grpc.Core;
using Sampan.Protocol.Etcd;

namespace Sampan.Connections;

/// <summary>The token with which calls of a user are made. It is requested before the first call.</summary>
internal sealed class Login(string? userName, string? password)
{
    // Guards _headers.
    private readonly Lock _gate = new();
    private Metadata? _headers = userName is null ? [] : null;

    /// <summary>Whether the last login has returned a token.</summary>
    public bool HasToken
    {
        get
        {
            lock (_gate)
            {
                return _headers is { Count: > 0 };
            }
        }
    }

    /// <summary>The metadata of a call, with the token of the user if there is one.</summary>
    public async ValueTask<Metadata> HeadersAsync(Endpoint endpoint, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_headers is not null)
            {
                return _headers;
            }
        }

        var headers = new Metadata();
        try
        {
            using var call = endpoint.Invoker.AsyncUnaryCall(
                EtcdMethods.Authenticate,
                host: null,
                new CallOptions(cancellationToken: cancellation),
                new AuthenticateRequest { Name = userName, Password = password });
            headers.Add("token", (await call.ResponseAsync.ConfigureAwait(false)).Token);
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.FailedPrecondition)
        {
            // The cluster does not require users. If it does so later, a call fails and the login is repeated.
        }

        lock (_gate)
        {
            _headers = headers;
        }

        return headers;
    }

    /// <summary>Requests a new token before the next call. Returns false if there is no user.</summary>
    public bool TryRenew()
    {
        lock (_gate)
        {
            _headers = userName is null ? _headers : null;
            return userName is not null;
        }
    }
}
