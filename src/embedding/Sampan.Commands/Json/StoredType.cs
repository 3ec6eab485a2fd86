using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Sessions;
using Sampan.Shapes;

namespace Sampan.Json;

/// <summary>A type of command or query, with the name under which it is stored and sent.</summary>
internal sealed class StoredType(byte[] name, JsonTypeInfo json, bool isCommand)
{
    private readonly Lazy<GeneratedCodec?> _generated = new(() => GeneratedCodec.Find(json));

    /// <summary>The name in UTF-8.</summary>
    public ReadOnlySpan<byte> Name => name;

    /// <summary>The name.</summary>
    public string Text { get; } = Encoding.UTF8.GetString(name);

    /// <summary>Its JSON form.</summary>
    public JsonTypeInfo Json { get; } = json;

    /// <summary>The settings with the complete types, which also have the computed properties.</summary>
    public required JsonSerializerOptions Contract { get; init; }

    /// <summary>What this version can read of it.</summary>
    public CommandShape Shape => field ??= CommandShape.Of(Text, Contract.GetTypeInfo(Json.Type));

    /// <summary>Whether it is a command; otherwise it is a query.</summary>
    public bool IsCommand { get; } = isCommand;

    /// <summary>Whether its resolver is one that <see cref="GeneratedRules"/> can judge.</summary>
    public required bool HasPlainResolver { get; init; }

    /// <summary>Its generated code; null if it needs the serializer.</summary>
    public GeneratedCodec? Generated =>
        HasPlainResolver && _generated.Value is { IsUnbound: false } codec ? codec : null;

    /// <summary>The bytes before its JSON in a command.</summary>
    public ReadOnlyMemory<byte> Header { get; } = RequestFormat.EncodeCommand(name, content: []);

    /// <summary>Returns the value of JSON, or throws what the serializer throws.</summary>
    public object? Read(ReadOnlySpan<byte> bytes) =>
        Generated?.TryRead(bytes) ?? JsonSerializer.Deserialize(bytes, Json);
}
