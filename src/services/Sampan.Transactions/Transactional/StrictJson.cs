using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Transactional;

/// <summary>Reads what another service has written. A member that was renamed there must not silently be 0.</summary>
internal static class StrictJson
{
    /// <summary>Returns options that refuse JSON without a member, unless that member is optional.</summary>
    public static JsonSerializerOptions From(JsonSerializerOptions json) => new(json)
    {
        RespectRequiredConstructorParameters = true,
        RespectNullableAnnotations = true,
        TypeInfoResolver = json.TypeInfoResolver?.WithAddedModifier(RequireProperties),
    };

    // A property can be missing if it is nullable, or if a sender with the same type can omit it.
    private static void RequireProperties(JsonTypeInfo type)
    {
        var omitsDefaults = type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault;
        foreach (var property in type.Properties)
        {
            property.IsRequired |= !omitsDefaults && property is
            {
                Get: not null, Set: not null, IsSetNullable: false,
                AssociatedParameter: null, ShouldSerialize: null, IsExtensionData: false,
            };
        }
    }
}
