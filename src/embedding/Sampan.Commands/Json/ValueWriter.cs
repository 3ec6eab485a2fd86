using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Writes commands, queries and results as JSON, and finds what a reader would not get. Any thread.</summary>
internal sealed class ValueWriter
{
    private readonly JsonSerializerOptions _contract;
    private readonly JsonSerializerOptions _watched;
    private readonly ConcurrentDictionary<Type, JsonTypeInfo> _checked = new();

    /// <summary>A writer for the complete types of a <see cref="JsonContract"/>.</summary>
    public ValueWriter(JsonSerializerOptions contract)
    {
        _contract = contract;
        Json = JsonContract.ForUse(contract);
        _watched = DerivedValues.Watch(Json, DerivedValues.FindLostClass, Refuse);
        _watched.MakeReadOnly();
    }

    /// <summary>The settings for reading, and for writing without a check.</summary>
    public JsonSerializerOptions Json { get; }

    /// <summary>Whether the resolver of the types is one that <see cref="GeneratedRules"/> can judge.</summary>
    public bool HasPlainResolver { get; init; }

    /// <summary>Whether <see cref="PlainTokens"/> may stand in for the serializer.</summary>
    // A JsonSerializerContext that lacks the type must fail, whatever the value is.
    public bool AllowsPlainTokens<TValue>() => HasPlainResolver && Json.TryGetTypeInfo(typeof(TValue), out _);

    /// <summary>Returns the JSON of a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="declared">The type as which it will be read.</param>
    /// <param name="refusesLoss">
    /// Whether a loss throws a <see cref="CommandException"/>. Only Sampan's own types are written without this check.
    /// </param>
    public byte[] Write<T>(T value, Type declared, bool refusesLoss)
    {
        var type = Describe(declared, refusesLoss);
        return type is JsonTypeInfo<T> exact
            ? JsonSerializer.SerializeToUtf8Bytes(value, exact)
            : JsonSerializer.SerializeToUtf8Bytes(value, type);
    }

    /// <summary>Returns the JSON form of a type. Throws if <paramref name="refusesLoss"/> and it has a loss.</summary>
    public JsonTypeInfo Describe(Type declared, bool refusesLoss) => refusesLoss
        ? _checked.GetOrAdd(declared, static (one, writer) => writer.Check(one), this)
        : Json.GetTypeInfo(declared);

    private static void Refuse(JsonTypeInfo type, string loss) =>
        throw new CommandException($"the JSON of {TypeRules.NameOf(type.Type)} loses {loss.TrimEnd('.')}");

    private JsonTypeInfo Check(Type declared)
    {
        var type = _watched.GetTypeInfo(declared);
        if (UnreadValues.Find(_contract.GetTypeInfo(declared)).FirstOrDefault() is { } loss)
        {
            Refuse(type, loss);
        }

        return type;
    }
}
