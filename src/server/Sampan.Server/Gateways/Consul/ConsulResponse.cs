using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Sampan.Server.Gateways.Consul;

/// <summary>A response of Consul's API.</summary>
internal sealed class ConsulResponse
{
    private const string Json = "application/json";

    private ConsulResponse(int status, string type, ReadOnlyMemory<byte> body) =>
        (Status, ContentType, Body) = (status, type, body);

    /// <summary>The status.</summary>
    public int Status { get; }

    /// <summary>The type of the body.</summary>
    public string ContentType { get; }

    /// <summary>The body.</summary>
    public ReadOnlyMemory<byte> Body { get; }

    /// <summary>The index for the next query of the client; 0 if the response is not that of a query.</summary>
    public long Index { get; private init; }

    /// <summary>A response without content, for a request that succeeded.</summary>
    public static ConsulResponse Empty { get; } = Text(StatusCodes.Status200OK, string.Empty);

    /// <summary>A response without content, for a key that does not exist.</summary>
    public static ConsulResponse Missing { get; } = Text(StatusCodes.Status404NotFound, string.Empty);

    /// <summary>A response with JSON.</summary>
    public static ConsulResponse Of(JsonNode node) =>
        new(StatusCodes.Status200OK, Json, Encoding.UTF8.GetBytes(node.ToJsonString()));

    /// <summary>A response with the bytes of a value.</summary>
    public static ConsulResponse Of(ReadOnlyMemory<byte> bytes) =>
        new(StatusCodes.Status200OK, "application/octet-stream", bytes);

    /// <summary>The same response with an index.</summary>
    public ConsulResponse At(long index) => new(Status, ContentType, Body) { Index = index };

    /// <summary>A response with text, as errors have it.</summary>
    public static ConsulResponse Text(int status, string text) =>
        new(status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text));
}
