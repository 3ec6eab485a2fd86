using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Json;

namespace Sampan.Idempotency;

/// <summary>Writes the values that are declared as <see cref="object"/>, whose class JSON would omit.</summary>
/// <param name="nameOf">Returns the name with which a class of the application is written, or throws.</param>
internal sealed class UntypedValues(Func<Type, string> nameOf) : JsonConverter<object>
{
    /// <inheritdoc/>
    public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonElement.ParseValue(ref reader);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options)
    {
        var type = DerivedValues.ClassOf(value);
        if (type == typeof(object))
        {
            writer.WriteRawValue("{}");
        }
        else if (CompleteJson.IsOwnClass(type))
        {
            writer.WriteStartObject();
            writer.WritePropertyName(nameOf(type));
            JsonSerializer.Serialize(writer, value, options.GetTypeInfo(type));
            writer.WriteEndObject();
        }
        else
        {
            JsonSerializer.Serialize(writer, value, options.GetTypeInfo(type));
        }
    }
}
