using System.CodeDom.Compiler;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Decides whether generated code does what the serializer would do. The serializer's own description of the type is
/// the evidence, because the generator sees neither the options nor the code of other generators.
/// </summary>
internal static class GeneratedRules
{
    /// <summary>Whether a resolver only describes types. Another one can replace their accessors, unseen.</summary>
    public static bool IsPlain(IJsonTypeInfoResolver resolver) => resolver is JsonSerializerContext
        && resolver.GetType().GetCustomAttribute<GeneratedCodeAttribute>(inherit: false)?.Tool
            is "System.Text.Json.SourceGeneration";

    /// <summary>Returns the properties for generated code; null if the type needs the serializer.</summary>
    public static PlainMember[]? FindMembers(JsonTypeInfo type, GeneratedJsonAttribute code)
    {
        var stored = type.Properties.Where(IsUsed).ToArray();
        var isSame = IsPlain(type) && stored.Select(NameOf).SequenceEqual(code.Members, StringComparer.Ordinal)
            && Array.TrueForAll(stored, property => IsPlain(property, type)) && HasConstructor(type, stored, code);
        if (!isSame)
        {
            return null;
        }

        return
        [
            .. stored.Select((property, position) => new PlainMember(
                property.Name, type.Options.GetTypeInfo(property.PropertyType).Converter, isFirst: position == 0)),
        ];
    }

    private static bool IsUsed(JsonPropertyInfo property) =>
        property.Get is not null || property.IsRequired || property.IsExtensionData || TypeRules.IsRead(property);

    private static string? NameOf(JsonPropertyInfo property) => (property.AttributeProvider as PropertyInfo)?.Name;

    // A switch of the application can turn RespectNullableAnnotations on for all options.
    private static bool IsPlain(JsonTypeInfo type) => type is
    {
        Kind: JsonTypeInfoKind.Object,
        PolymorphismOptions: null,
        NumberHandling: null,
        PreferredPropertyObjectCreationHandling: null,
        OnSerializing: null,
        OnSerialized: null,
        OnDeserializing: null,
        OnDeserialized: null,
        Options.RespectNullableAnnotations: false,
    };

    private static bool IsPlain(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var hasNoSettings = property is
        {
            Get: not null,
            CustomConverter: null,
            ShouldSerialize: null,
            NumberHandling: null,
            ObjectCreationHandling: null,
            IsExtensionData: false,
        };
        var isOwn = (property.AttributeProvider as PropertyInfo)?.DeclaringType == owner.Type;

        // A JsonSerializerContext sets a required property again after the constructor.
        var isSetOnce = IsParameter(property) ? !property.IsRequired : TypeRules.IsRead(property);
        return hasNoSettings && isOwn && isSetOnce && HasBuiltInConverter(property.PropertyType, owner.Options);
    }

    private static bool IsParameter(JsonPropertyInfo property) =>
        property.AssociatedParameter is { IsMemberInitializer: false };

    private static bool HasBuiltInConverter(Type type, JsonSerializerOptions options)
    {
        var converter = options.GetTypeInfo(type).Converter;
        var isBuiltIn = converter.Type == type && converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
        return isBuiltIn && (Nullable.GetUnderlyingType(type) is not { } inner || HasBuiltInConverter(inner, options));
    }

    // The types of its parameters identify a constructor.
    private static bool HasConstructor(JsonTypeInfo type, JsonPropertyInfo[] stored, GeneratedJsonAttribute code)
    {
        var bound = stored.Where(IsParameter).OrderBy(property => property.AssociatedParameter?.Position).ToArray();
        return type.ConstructorAttributeProvider is ConstructorInfo constructor
            && bound.Select(NameOf).SequenceEqual(code.Parameters, StringComparer.Ordinal)
            && bound.Select(property => property.PropertyType)
                .SequenceEqual(constructor.GetParameters().Select(parameter => parameter.ParameterType));
    }
}
