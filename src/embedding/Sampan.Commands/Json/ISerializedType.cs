using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>The converter of a type that an application's <see cref="ICommandSerializer"/> encodes.</summary>
internal interface ISerializedType
{
    /// <summary>Returns the JSON form of the type.</summary>
    JsonTypeInfo Describe(JsonSerializerOptions options);
}
