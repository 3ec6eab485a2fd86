using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul.Probes;

/// <summary>Sends the requests to services. Any thread.</summary>
internal sealed class ProbeClient : IDisposable
{
    // A server that begins to check thousands of services would otherwise open all connections at once.
    private const int ConcurrentMax = 1_000;

    private readonly TimeProvider _time;
    private readonly SemaphoreSlim _slots = new(ConcurrentMax);

    private readonly HttpMessageInvoker _http = new(CreateHandler(skipsVerification: false));
    private readonly HttpMessageInvoker _unverified = new(CreateHandler(skipsVerification: true));

    /// <summary>Creates a client.</summary>
    public ProbeClient(TimeProvider time) => _time = time;

    /// <summary>Sends a request. Returns the state of the service and the reason.</summary>
    public async Task<(string Status, string Output)> RunAsync(Probe probe, CancellationToken cancellation)
    {
        await _slots.WaitAsync(cancellation).ConfigureAwait(false);
        using var limit = new CancellationTokenSource(probe.Timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return probe.Type switch
            {
                Probe.Tcp => await ConnectAsync(probe.Address, either.Token).ConfigureAwait(false),
                Probe.Grpc => await GrpcProbe.CheckAsync(
                    CreateHandler(probe.SkipsVerification), probe, either.Token).ConfigureAwait(false),
                _ => await RequestAsync(probe, either.Token).ConfigureAwait(false),
            };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (CheckStatus.Critical, $"{probe.Address}: no answer within {probe.Timeout.TotalSeconds:0.#} s");
        }
        catch (HttpRequestException exception)
        {
            return (CheckStatus.Critical, $"{probe.Address}: {exception.GetBaseException().Message}");
        }
        catch (SocketException exception)
        {
            return (CheckStatus.Critical, $"{probe.Address}: {exception.Message}");
        }
        finally
        {
            _slots.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _unverified.Dispose();
        _slots.Dispose();
    }

    private static SocketsHttpHandler CreateHandler(bool skipsVerification) => new()
    {
        UseProxy = false,
        UseCookies = false,

        // A redirection could lead to another computer.
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        SslOptions = new SslClientAuthenticationOptions
        {
            // Clients skip it if no authority has signed the certificates of their services.
#pragma warning disable CA5359 // Only the status of the answer is used.
            RemoteCertificateValidationCallback = skipsVerification ? (_, _, _, _) => true : null,
#pragma warning restore CA5359
        },
    };

    private static async Task<(string Status, string Output)> ConnectAsync(Uri address, CancellationToken cancellation)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(address.DnsSafeHost, address.Port, cancellation).ConfigureAwait(false);
        return (CheckStatus.Passing, $"{address}: connected");
    }

    private async Task<(string Status, string Output)> RequestAsync(Probe probe, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(
            probe.IsHead ? HttpMethod.Head : HttpMethod.Get, probe.Address);
        foreach (var line in probe.Headers.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            var (name, value) = (line[..colon], line[(colon + 1)..].Trim());
            if (!request.Headers.TryAddWithoutValidation(name, value))
            {
                // It describes the content, which is empty.
                request.Content ??= new ByteArrayContent([]);
                request.Content.Headers.TryAddWithoutValidation(name, value);
            }
        }

        // A new connection shows whether the service accepts any.
        request.Headers.ConnectionClose = true;
        using var response = await (probe.SkipsVerification ? _unverified : _http).SendAsync(request, cancellation)
            .ConfigureAwait(false);
        var status = response.IsSuccessStatusCode ? CheckStatus.Passing
            : response.StatusCode == HttpStatusCode.TooManyRequests ? CheckStatus.Warning
            : CheckStatus.Critical;
        return (status, $"{probe.Address}: {(int)response.StatusCode} {response.StatusCode}");
    }
}
