using System.Net.Security;
using Grpc.Core;
using Grpc.Net.Client;

namespace Sampan.Connections;

/// <summary>One member of the cluster, with a connection that is opened by the first call.</summary>
internal sealed class Endpoint : IDisposable
{
    private readonly SslClientAuthenticationOptions _tls;
    private readonly GrpcChannel? _channel;

    /// <summary>An endpoint without a connection.</summary>
    public Endpoint(Uri address, SslClientAuthenticationOptions tls)
    {
        (Address, _tls) = (address, tls);

        // Sessions and watches notice a member that does not answer.
        _channel = EtcdChannel.Create(address, tls, receiveBytesMax: null, Timeout.InfiniteTimeSpan);
        Invoker = _channel.CreateCallInvoker();
    }

    /// <summary>The member in whose process this code runs.</summary>
    public Endpoint(CallInvoker own)
    {
        Address = new Uri("http://this-member");
        _tls = new();
        Invoker = own;
    }

    /// <summary>Scheme, host and port.</summary>
    public Uri Address { get; }

    /// <summary>Calls the member.</summary>
    public CallInvoker Invoker { get; }

    /// <summary>The same member with a new connection.</summary>
    public Endpoint Renew() => _channel is null ? new(Invoker) : new(Address, _tls);

    /// <summary>Closes the connection. Its calls fail.</summary>
    public void Dispose() => _channel?.Dispose();
}
