using System.Net.Security;
using System.Security.Cryptography;
using Grpc.Core;

namespace Sampan.Connections;

/// <summary>The members of the cluster, of which one is in use.</summary>
internal sealed class EndpointList : IDisposable
{
    private readonly SslClientAuthenticationOptions _tls;
    private readonly int _configured;

    // Guards the fields below. The configured endpoints come first, and are never removed.
    private readonly Lock _gate = new();
    private Endpoint[] _endpoints;
    private int _current;
    private bool _isDisposed;

    /// <summary>Begins with a random endpoint, so that many processes do not all use the first one.</summary>
    public EndpointList(IEnumerable<Uri> addresses, SslClientAuthenticationOptions tls, CallInvoker? own = null)
    {
        _endpoints = own is null ? [.. addresses.Select(address => new Endpoint(address, tls))] : [new Endpoint(own)];
        (_tls, _configured) = (tls, _endpoints.Length);
        _current = RandomNumberGenerator.GetInt32(_endpoints.Length);
    }

    /// <summary>The number of endpoints.</summary>
    public int Count => _endpoints.Length;

    /// <summary>The configured and the learned addresses.</summary>
    public IReadOnlyList<Uri> Addresses => Array.ConvertAll(_endpoints, endpoint => endpoint.Address);

    /// <summary>The endpoint in use.</summary>
    /// <exception cref="ObjectDisposedException">The connection was closed by the program.</exception>
    public Endpoint Current
    {
        get
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, typeof(EtcdConnection));
                return _endpoints[_current];
            }
        }
    }

    /// <summary>Changes to the next endpoint, unless another call has done so since this one failed.</summary>
    public void Leave(Endpoint failed)
    {
        lock (_gate)
        {
            if (_endpoints[_current] == failed)
            {
                _current = (_current + 1) % _endpoints.Length;
            }
        }
    }

    /// <summary>Closes a connection that does not answer, and changes to the next endpoint.</summary>
    public void Abandon(Endpoint silent)
    {
        lock (_gate)
        {
            var index = Array.IndexOf(_endpoints, silent);
            if (index < 0 || _isDisposed)
            {
                return;
            }

            _endpoints[index] = silent.Renew();
            _current = (index + 1) % _endpoints.Length;
        }

        silent.Dispose();
    }

    /// <summary>Replaces the endpoints that were not configured. Those that remain keep their connections.</summary>
    public void SetLearned(IEnumerable<Uri> addresses)
    {
        Endpoint[] removed;
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            var before = _endpoints;
            var learned = addresses.Select(url => Array.Find(before, one => one.Address == url) ?? new(url, _tls));
            _endpoints = [.. before[.._configured], .. learned];
            _current = Math.Max(0, Array.IndexOf(_endpoints, before[_current]));
            removed = [.. before.Except(_endpoints)];
        }

        Array.ForEach(removed, endpoint => endpoint.Dispose());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        // No endpoint is replaced any more.
        Array.ForEach(_endpoints, endpoint => endpoint.Dispose());
    }
}
