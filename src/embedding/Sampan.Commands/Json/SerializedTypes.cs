using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Describes every type as a JSON string with the bytes of an application's serializer. So the log, the sessions and
/// the checks of requests need no second format.
/// </summary>
[RequiresUnreferencedCode("It creates a converter for each type.")]
[RequiresDynamicCode("It creates a converter for each type.")]
internal sealed class SerializedTypes(ICommandSerializer serializer) : IJsonTypeInfoResolver
{
    /// <inheritdoc/>
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
        (Activator.CreateInstance(typeof(Converter<>).MakeGenericType(type), serializer) as ISerializedType)
            ?.Describe(options);

    private sealed class Converter<T>(ICommandSerializer serializer) : JsonConverter<T>, ISerializedType
    {
        public JsonTypeInfo Describe(JsonSerializerOptions options) =>
            JsonMetadataServices.CreateValueInfo<T>(options, this);

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            serializer.Deserialize<T>(reader.GetBytesFromBase64());

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(serializer.Serialize(value));
    }
}
