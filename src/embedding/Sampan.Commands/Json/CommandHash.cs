using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Base;

namespace Sampan.Json;

/// <summary>
/// Identifies the content of a command that has a <see cref="CommandId"/>. Its sender computes it, so no replica runs
/// code of the application to compare commands. Hashes are stored, so this function must never change.
/// </summary>
/// <remarks>
/// A retry can come from another version of the application. So the order of properties does not count, and neither
/// does a property of the command with the default value of its type, which the other version may not have.
/// </remarks>
internal static class CommandHash
{
    /// <summary>Returns the hash of a command whose enums are written as names.</summary>
    public static UInt128 Of(StoredType type, byte[] json)
    {
        using var document = JsonDocument.Parse(json, new() { MaxDepth = JsonContract.DepthMax });
        var writer = new ByteWriter();
        writer.Bytes(type.Name);
        if (document.RootElement.ValueKind == JsonValueKind.Object)
        {
            Write(writer, document.RootElement.EnumerateObject().Where(property => !IsDefault(type, property)));
        }
        else
        {
            Write(writer, document.RootElement);
        }

        return BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(writer.Written));
    }

    private static bool IsDefault(StoredType type, JsonProperty property)
    {
        if (type.Json.Properties.FirstOrDefault(one => property.NameEquals(one.Name)) is not { } declared)
        {
            return false;
        }

        if (!declared.PropertyType.IsValueType || Nullable.GetUnderlyingType(declared.PropertyType) is not null)
        {
            return property.Value.ValueKind == JsonValueKind.Null;
        }

        return property.Value.GetRawText() is "0" or "false";
    }

    private static void Write(ByteWriter writer, IEnumerable<JsonProperty> properties)
    {
        foreach (var property in properties.OrderBy(property => property.Name, StringComparer.Ordinal))
        {
            writer.Byte((byte)':');
            writer.Text(property.Name);
            Write(writer, property.Value);
        }

        writer.Byte((byte)'}');
    }

    private static void Write(ByteWriter writer, JsonElement value)
    {
        writer.Byte((byte)value.ValueKind);
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                Write(writer, value.EnumerateObject());
                break;
            case JsonValueKind.Array:
                writer.Int32(value.GetArrayLength());
                foreach (var item in value.EnumerateArray())
                {
                    Write(writer, item);
                }

                break;
            default:
                writer.Text(value.ToString());
                break;
        }
    }
}
