using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Sampan.Json;

namespace Sampan.Idempotency;

/// <summary>
/// The JSON of requests and results. It has the converters of the application's endpoints, but none of their settings
/// that omit, rename or require a value, because those can change between a request and its retry.
/// </summary>
internal static class CompleteJson
{
    /// <summary>Returns options that write each value with its class, or throw.</summary>
    /// <param name="endpoints">The options of the application's endpoints.</param>
    /// <param name="subject">What the options write, for errors.</param>
    public static JsonSerializerOptions From(JsonSerializerOptions endpoints, string subject)
    {
        var json = new JsonSerializerOptions(endpoints)
        {
            IncludeFields = true,
            IgnoreReadOnlyFields = false,
            IgnoreReadOnlyProperties = false,
            DefaultIgnoreCondition = JsonIgnoreCondition.Never,
            PropertyNamingPolicy = null,
            DictionaryKeyPolicy = null,
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals
                | JsonNumberHandling.AllowReadingFromString,
            ReferenceHandler = null,
            RespectNullableAnnotations = false,
            RespectRequiredConstructorParameters = false,
            WriteIndented = false,
            TypeInfoResolver = endpoints.TypeInfoResolver?.WithAddedModifier(Complete),
        };
        return DerivedValues.Watch(json, DerivedValues.FindLostClass, (_, loss) =>
            throw new InvalidOperationException($"The {subject} of an idempotency key would lack {loss}"));
    }

    /// <summary>Returns read-only options with a further change of each type.</summary>
    public static JsonSerializerOptions With(JsonSerializerOptions json, Action<JsonTypeInfo> change)
    {
        var changed = new JsonSerializerOptions(json)
        {
            TypeInfoResolver = json.TypeInfoResolver?.WithAddedModifier(type =>
            {
                if (type.Kind == JsonTypeInfoKind.Object && Nullable.GetUnderlyingType(type.Type) is null)
                {
                    change(type);
                }
            }),
        };
        changed.MakeReadOnly();
        return changed;
    }

    /// <summary>Whether the application has declared a type, so that its name has a meaning.</summary>
    public static bool IsOwnClass(Type type) => !TypeRules.IsOfNet(type) && !type.Name.StartsWith('<');

    /// <summary>Whether the serializer throws an exception for a value that it cannot write or read.</summary>
    public static bool IsRefusal(Exception failure) => failure is JsonException or NotSupportedException;

    private static void Complete(JsonTypeInfo type)
    {
        if (type.PolymorphismOptions is { } classes)
        {
            classes.UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FailSerialization;
            classes.IgnoreUnrecognizedTypeDiscriminators = false;
            for (var i = 0; i < classes.DerivedTypes.Count; i++)
            {
                if (classes.DerivedTypes[i] is { TypeDiscriminator: null, DerivedType: var derived })
                {
                    classes.DerivedTypes[i] = new JsonDerivedType(derived, derived.ToString());
                }
            }
        }

        if (type.Kind != JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(type.Type) is not null)
        {
            return;
        }

        type.UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip;
        foreach (var property in type.Properties)
        {
            property.IsRequired = false;
            property.ShouldSerialize = null;
        }
    }
}
