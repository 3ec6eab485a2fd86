using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// The JSON form of a state, its commands and results. Snapshots must contain the whole state, so types whose JSON
/// would lose or change a part of it are refused when they are registered (<see cref="ContractCheck"/>).
/// </summary>
internal static class JsonContract
{
    /// <summary>How deeply the objects and collections of a state can be nested.</summary>
    public const int DepthMax = 256;

    /// <summary>Settings for types that are inspected at run time.</summary>
    [RequiresUnreferencedCode("Trimmed programs pass a source-generated JsonSerializerContext.")]
    [RequiresDynamicCode("Programs that are compiled ahead of time pass a source-generated JsonSerializerContext.")]
    public static JsonSerializerOptions OfReflection()
    {
        var resolver = new DefaultJsonTypeInfoResolver();
        resolver.Modifiers.Add(MemberFilling.FillAll);
        var options = new JsonSerializerOptions(Of(resolver)) { Converters = { new EnumNames() } };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>The same settings without <see cref="EnumNames"/>.</summary>
    public static JsonSerializerOptions WithEnumNumbers(JsonSerializerOptions settings)
    {
        var options = new JsonSerializerOptions(settings);
        options.Converters.Clear();
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Settings for types that a source generator described.</summary>
    public static JsonSerializerOptions Of(IJsonTypeInfoResolver resolver)
    {
        var options = new JsonSerializerOptions
        {
            IncludeFields = true,
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
            TypeInfoResolver = resolver.WithAddedModifier(MemberFilling.ClearFirst),
        };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>
    /// Settings for reading and writing. They omit members that are not read, and arrays without a value: writing these
    /// can throw, which would stop the group on all stores. <see cref="ContractCheck"/> needs the complete types.
    /// </summary>
    public static JsonSerializerOptions ForUse(JsonSerializerOptions settings)
    {
        var options = new JsonSerializerOptions(settings)
        {
            TypeInfoResolver = settings.TypeInfoResolver?.WithAddedModifier(OmitUnreadable),
        };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Whether a value is an immutable array that was not initialized, which has no JSON form.</summary>
    public static bool IsUnset<TValue>(TValue value) => default(ImmutableArray<byte>).Equals(value);

    private static void OmitUnreadable(JsonTypeInfo info)
    {
        foreach (var property in info.Properties)
        {
            var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            if (!TypeRules.IsRead(property))
            {
                // It is computed from others, and may fail: the average of an empty list, for example.
                property.Get = null;
            }
            else if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>))
            {
                property.ShouldSerialize = (_, value) => !IsUnset(value);
                property.IsRequired = false;
            }
        }
    }
}
