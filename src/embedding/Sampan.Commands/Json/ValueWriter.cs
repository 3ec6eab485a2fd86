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
    private readonly ConcurrentDictionary<string, bool> _known = new(StringComparer.Ordinal);

    // The callbacks of the serializer do not know their caller, so any caller logs what they have found.
    private readonly ConcurrentQueue<string> _warnings = new();

    /// <summary>A writer for the complete types of a <see cref="JsonContract"/>.</summary>
    public ValueWriter(JsonSerializerOptions contract)
    {
        _contract = contract;
        Json = JsonContract.ForUse(contract);
        _watched = DerivedValues.Watch(Json, DerivedValues.FindLostClass, OnLoss);
        _watched.MakeReadOnly();
    }

    /// <summary>The settings for reading, and for writing without a check.</summary>
    public JsonSerializerOptions Json { get; }

    /// <summary>Whether a loss throws a <see cref="CommandException"/>.</summary>
    public bool RefusesLoss { get; init; }

    /// <summary>Returns the JSON of a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="declared">The type as which it will be read.</param>
    /// <param name="warn">Gets each accepted loss once. Null for Sampan's own types.</param>
    public byte[] Write<T>(T value, Type declared, Action<string>? warn)
    {
        var type = warn is null && !RefusesLoss
            ? Json.GetTypeInfo(declared)
            : _checked.GetOrAdd(declared, static (one, writer) => writer.Check(one), this);
        var json = type is JsonTypeInfo<T> exact
            ? JsonSerializer.SerializeToUtf8Bytes(value, exact)
            : JsonSerializer.SerializeToUtf8Bytes(value, type);
        while (warn is not null && _warnings.TryDequeue(out var warning))
        {
            warn(warning);
        }

        return json;
    }

    private JsonTypeInfo Check(Type declared)
    {
        var type = _watched.GetTypeInfo(declared);
        foreach (var loss in UnreadValues.Find(_contract.GetTypeInfo(declared)))
        {
            OnLoss(type, loss);
        }

        return type;
    }

    private void OnLoss(JsonTypeInfo type, string loss)
    {
        var text = $"the JSON of {TypeRules.NameOf(type.Type)} loses {loss.TrimEnd('.')}";
        if (RefusesLoss)
        {
            throw new CommandException(text);
        }

        if (_known.TryAdd(text, value: true))
        {
            _warnings.Enqueue(text);
        }
    }
}
