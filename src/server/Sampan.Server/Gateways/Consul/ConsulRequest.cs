using System.Buffers;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Sampan.Base;

namespace Sampan.Server.Gateways.Consul;

/// <summary>A request to Consul's API.</summary>
internal sealed class ConsulRequest
{
    /// <summary>The beginning of all paths.</summary>
    public const string Prefix = "/v1/";

    /// <summary>What a duration must be, for messages.</summary>
    public const string DurationRule = "a duration, such as 10s or 1m30s";

    private const string Filter = "filter";

    private readonly HttpContext _http;

    // Each of them would change the answer, so a client that sends one must not get the answer without it.
    private static readonly string[] _refused = [Filter, "node-meta", "ns", "partition", "peer", "sg"];

    private ConsulRequest(HttpContext http, string path) => (_http, Path) = (http, path);

    /// <summary>The path without <see cref="Prefix"/>.</summary>
    public string Path { get; }

    /// <summary>The part of the path after that of the route, such as the name of a service.</summary>
    public string Argument { get; private init; } = string.Empty;

    /// <summary>Is canceled when the client has left.</summary>
    public CancellationToken Aborted => _http.RequestAborted;

    /// <summary>The method.</summary>
    public string Method => HttpMethods.IsHead(_http.Request.Method) ? HttpMethods.Get : _http.Request.Method;

    /// <summary>
    /// The computer that sends the request. Behind an HTTP proxy, it is the first one in this header. A client can
    /// write what it wants there, as it can register any address.
    /// </summary>
    public IPAddress Client
    {
        get
        {
            var first = $"{_http.Request.Headers["X-Forwarded-For"]}".Split(',')[0];
            var address = IPEndPoint.TryParse(first, out var forwarded)
                ? forwarded.Address
                : _http.Connection.RemoteIpAddress ?? IPAddress.Loopback;
            return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        }
    }

    /// <summary>Host and port of the API, as the client has connected to it.</summary>
    public IPEndPoint Endpoint =>
        new(_http.Connection.LocalIpAddress ?? IPAddress.Loopback, _http.Connection.LocalPort);

    /// <summary>The same as text.</summary>
    public string Server => $"{Endpoint}";

    /// <summary>Reads the path. Returns null if it is not one of the API.</summary>
    public static ConsulRequest? Of(HttpContext http)
    {
        // The server would not decode an encoded slash, which is a part of keys.
        var target = http.Features.Get<IHttpRequestFeature>()?.RawTarget.Split('?')[0];
        var path = target is ['/', ..] ? Uri.UnescapeDataString(target) : http.Request.Path.Value ?? string.Empty;
        return path.StartsWith(Prefix, StringComparison.Ordinal)
            ? new ConsulRequest(http, path[Prefix.Length..])
            : null;
    }

    /// <summary>The request, with the argument that it has in a route.</summary>
    public ConsulRequest In(ConsulRoute route) => new(_http, Path) { Argument = Path[route.Path.Length..] };

    /// <summary>Refuses parameters that the server does not support.</summary>
    public void Check(string datacenter, ConsulRoute route)
    {
        if (Array.Find(_refused, name => Text(name) is { Length: > 0 } && !(route.HasFilter && name is Filter))
            is { } refused)
        {
            throw Wrong($"{refused} is '{Text(refused)}', but this parameter is not supported.");
        }

        if (Text("dc") is { Length: > 0 } wanted && !string.Equals(wanted, datacenter, StringComparison.Ordinal))
        {
            throw new ConsulException(
                StatusCodes.Status500InternalServerError,
                $"No path to datacenter: dc is '{wanted}'; it must be {datacenter}.");
        }
    }

    /// <summary>Returns a parameter; null if it is not given.</summary>
    public string? Text(string name) => _http.Request.Query.TryGetValue(name, out var value) ? $"{value}" : null;

    /// <summary>Returns all values of a parameter.</summary>
    public IEnumerable<string> Texts(string name) => _http.Request.Query[name].OfType<string>()
        .Where(value => value.Length > 0);

    /// <summary>Whether a parameter is given, with any value but <c>false</c> and <c>0</c>.</summary>
    public bool Has(string name) => Text(name) is { } value && value is not ("false" or "0");

    /// <summary>Returns a number; null if it is not given.</summary>
    public ulong? Number(string name) => Text(name) is not { Length: > 0 } text ? null
        : ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw Wrong($"{name} is '{text}'; it must be a number.");

    /// <summary>Parses a duration. Returns null if the text is none, is negative, or is longer than a year.</summary>
    public static TimeSpan? ParseDuration(string text) =>
        Quantities.ParseDuration(text) is { Ticks: >= 0 and <= 365 * TimeSpan.TicksPerDay } duration ? duration : null;

    /// <summary>Returns a duration; null if it is not given.</summary>
    public TimeSpan? Duration(string name) => Text(name) is not { Length: > 0 } text ? null
        : ParseDuration(text) ?? throw Wrong($"{name} is '{text}'; it must be {DurationRule}.");

    /// <summary>Reads the body.</summary>
    /// <param name="bytesMax">The largest size.</param>
    /// <param name="cancellation">Ends the request.</param>
    public async Task<ReadOnlyMemory<byte>> ReadBodyAsync(int bytesMax, CancellationToken cancellation)
    {
        // The buffer grows with the bytes that arrive, because a client can announce a length and then stall.
        var body = new ArrayBufferWriter<byte>();
        int length;
        do
        {
            length = await _http.Request.Body.ReadAsync(body.GetMemory(), cancellation).ConfigureAwait(false);
            body.Advance(length);
        }
        while (length > 0 && body.WrittenCount <= bytesMax);

        return body.WrittenCount <= bytesMax
            ? body.WrittenMemory
            : throw new ConsulException(
                StatusCodes.Status413PayloadTooLarge,
                $"The body of the request has more than {bytesMax} bytes, which is the limit.");
    }

    /// <summary>Creates the exception for wrong input.</summary>
    public static ConsulException Wrong(string problem) => new(StatusCodes.Status400BadRequest, problem);
}
