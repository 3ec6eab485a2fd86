using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using static Sampan.Json.DerivedValues;

namespace Sampan.Messaging;

/// <summary>Writes values as JSON, and refuses those of which the serializer would silently omit a part.</summary>
internal sealed class LosslessJson(JsonSerializerOptions json)
{
    private readonly JsonSerializerOptions _json =
        new(json) { TypeInfoResolver = json.TypeInfoResolver?.WithAddedModifier(RefuseLoss) };

    /// <summary>Writes the members of the value's own class, as an endpoint of ASP.NET Core does.</summary>
    /// <exception cref="ArgumentException">A value would be lost.</exception>
    public byte[] Write<T>(T value)
    {
        var declared = _json.GetTypeInfo<T>();
        var isOpen = declared is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null };
        return JsonSerializer.SerializeToUtf8Bytes(
            value, isOpen && value is not null && _json.TryGetTypeInfo(ClassOf(value), out var own) ? own : declared);
    }

    private static void RefuseLoss(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        FieldInfo[] omitted =
        [
            .. type.Type.GetFields(BindingFlags.Public | BindingFlags.Instance).Where(field =>
                !field.IsDefined(typeof(JsonIgnoreAttribute))
                && !type.Properties.Any(member => field.Equals(member.AttributeProvider))),
        ];
        var before = type.OnSerializing;
        type.OnSerializing = value =>
        {
            before?.Invoke(value);
            if ((FindLostField(omitted, value) ?? FindLostProperty(type, ClassOf(value))) is { } loss)
            {
                throw new ArgumentException($"The JSON of the message would lack {loss}", nameof(value));
            }
        };
    }

    private static string? FindLostField<T>(FieldInfo[] omitted, T value) => Array.Find(
        omitted,
        field => field.GetValue(value) is { } content
            && !(field.FieldType.IsValueType && Nullable.GetUnderlyingType(field.FieldType) is null
                && content.Equals(RuntimeHelpers.GetUninitializedObject(field.FieldType)))) is { } lost
        ? $"the field {lost.DeclaringType?.Name}.{lost.Name}. Use a record with properties instead of a tuple or "
            + "fields, or mark the field with [JsonInclude] or [JsonIgnore]."
        : null;
}
