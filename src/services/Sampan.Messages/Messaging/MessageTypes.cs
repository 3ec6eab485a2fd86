using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>
/// The header <c>sampan-type</c>: the name of a message's class and the names of its base classes, separated by spaces.
/// A name has no namespace, because services often have their own copies of a class.
/// </summary>
internal static class MessageTypes
{
    /// <summary>Returns the header for a class; null if its values have no type.</summary>
    public static string? HeaderOf(Type type, JsonSerializerOptions json)
    {
        List<string> names = [];
        for (var one = IsNamed(type, json) ? type : null; one?.BaseType is not null; one = one.BaseType)
        {
            names.AddRange(one == typeof(ValueType) ? [] : [NameOf(one)]);
        }

        return names.Count == 0 ? null : string.Join(' ', names);
    }

    /// <summary>Returns the names in the header, starting with the most derived class.</summary>
    public static string[] Read(Message<byte[]?, byte[]?> message) =>
        MessageHeaders.Find(message, MessageHeaders.Type)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Whether a type names its messages. Texts, numbers, lists and anonymous types do not.</summary>
    public static bool IsNamed(Type type, JsonSerializerOptions json) => type != typeof(object)
        && !type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false)
        && json.TryGetTypeInfo(type, out var known) && (known.Kind == JsonTypeInfoKind.Object
            || (known.Kind == JsonTypeInfoKind.None && type.Namespace?.Split('.') is not ["System", ..]));

    /// <summary>Whether a type can hold the JSON of any message.</summary>
    public static bool IsAnyJson(Type type) =>
        type == typeof(object) || (Nullable.GetUnderlyingType(type) ?? type).Assembly == typeof(JsonElement).Assembly;

    /// <summary>
    /// Returns the name that the type states, or one such as <c>Placed</c>, <c>Order.Placed</c> or
    /// <c>Changed[Order]</c>.
    /// </summary>
    public static string NameOf(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } inner)
        {
            return NameOf(inner);
        }

        var name = StatedNameOf(type) ?? OwnNameOf(type);
        return type.GenericTypeArguments is [_, ..] parts ? $"{name}[{string.Join(',', parts.Select(NameOf))}]" : name;
    }

    /// <summary>Whether a type has a <see cref="MessageTypeAttribute"/>.</summary>
    public static bool HasStatedName(Type type) => StatedNameOf(type) is not null;

    /// <summary>Returns the types that <c>[JsonDerivedType]</c> declares for a type.</summary>
    public static IEnumerable<Type> DerivedOf(Type type, JsonSerializerOptions json) =>
        json.TryGetTypeInfo(type, out var known) && known.PolymorphismOptions is { } options
            ? options.DerivedTypes.Select(derived => derived.DerivedType)
            : [];

    /// <summary>
    /// Returns the type as which a handler reads a message. A value that was sent as its derived type has no
    /// discriminator, so only the header names that type.
    /// </summary>
    public static Type Select(Type declared, string[] names, ReadOnlySpan<byte> text, JsonSerializerOptions json)
    {
        var derived = names.SelectMany(name => DerivedOf(declared, json)
            .Where(type => string.Equals(NameOf(type), name, StringComparison.Ordinal))).FirstOrDefault();
        if (derived is null || json.GetTypeInfo(declared).PolymorphismOptions is not { } options)
        {
            return declared;
        }

        return JsonElement.Parse(text) is { ValueKind: JsonValueKind.Object } value
            && !value.TryGetProperty(options.TypeDiscriminatorPropertyName, out _) ? derived : declared;
    }

    private static string OwnNameOf(Type type) =>
        (type.DeclaringType is { } outer ? $"{OwnNameOf(outer)}." : null) + type.Name.Split('`')[0];

    private static string? StatedNameOf(Type type)
    {
        if (type.GetCustomAttribute<MessageTypeAttribute>(inherit: false) is not { } stated)
        {
            return null;
        }

        if (stated.Name is null || !MessageHeaders.IsId(stated.Name) || stated.Name.Any(char.IsWhiteSpace))
        {
            throw new InvalidOperationException(
                $"[MessageType] of {type.Name} is \"{PlainText.Name($"{stated.Name}")}\"; it must have 1 to 200 "
                + "characters, without spaces.");
        }

        return stated.Name;
    }
}
