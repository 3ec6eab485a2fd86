using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Sampan.Base;
using Sampan.Shapes;

namespace Sampan.Json;

/// <summary>
/// Identifies the content of a command that has a <see cref="CommandId"/>. Its sender computes it, so no replica runs
/// code of the application to compare commands. Hashes are stored, so this function must never change.
/// </summary>
/// <remarks>
/// A retry can come from another version of the application. So the order of properties does not count, and neither
/// does a property with its initial value, which the other version may not have.
/// </remarks>
internal sealed class CommandHash
{
    private readonly ByteWriter _writer = new(256);
    private readonly StoredType _type;
    private readonly bool _omitsInitial;
    private bool _hasOmittedInitial;

    private CommandHash(StoredType type, bool omitsInitial)
    {
        _type = type;
        _omitsInitial = omitsInitial;
    }

    /// <summary>Returns the hash of a command whose enums are written as names.</summary>
    /// <remarks>
    /// Release 0.4 omitted <c>0</c>, <c>false</c> and <c>null</c> instead of initial values. The lowest bit is inverted
    /// if another value is omitted, so that the earlier hash of a command with <c>0</c> does not fit a new one with the
    /// initial value.
    /// </remarks>
    public static UInt128 Of(StoredType type, ReadOnlyMemory<byte> json)
    {
        var current = new CommandHash(type, omitsInitial: true);
        var hash = current.Compute(json);
        return current._hasOmittedInitial ? hash ^ 1 : hash;
    }

    /// <summary>
    /// Returns the other hashes under which a group can remember the same command: that of a version of the application
    /// with more or fewer properties, and that of release 0.4.
    /// </summary>
    public static UInt128[] OthersOf(StoredType type, ReadOnlyMemory<byte> json)
    {
        var hash = Of(type, json);
        var earlier = new CommandHash(type, omitsInitial: false).Compute(json);
        return earlier == hash ? [hash ^ 1] : [hash ^ 1, earlier];
    }

    private UInt128 Compute(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json, new() { MaxDepth = JsonContract.DepthMax });
        _writer.Bytes(_type.Name);
        if (document.RootElement.ValueKind == JsonValueKind.Object)
        {
            WriteProperties(document.RootElement, _type.Shape.Root, isCommand: true);
        }
        else
        {
            Write(document.RootElement, _type.Shape.Root);
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(_writer.Written, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    private bool IsDefault(string name, ReadOnlySpan<byte> value)
    {
        var isNull = value.SequenceEqual("null"u8);
        if (!isNull && !value.SequenceEqual("0"u8) && !value.SequenceEqual("false"u8))
        {
            return false;
        }

        return _type.Json.Properties.FirstOrDefault(one => string.Equals(one.Name, name, StringComparison.Ordinal))
                is { PropertyType: var declared }
            && isNull == (!declared.IsValueType || Nullable.GetUnderlyingType(declared) is not null);
    }

    private bool Omits(string name, JsonElement value, TypeShape owner, bool isCommand)
    {
        var json = JsonMarshal.GetRawUtf8Value(value);
        var isDefault = isCommand && IsDefault(name, json);
        if (!_omitsInitial || owner.Initial?.GetValueOrDefault(name) is not { } initial)
        {
            return isDefault;
        }

        var isInitial = json.SequenceEqual(Encoding.UTF8.GetBytes(initial));
        _hasOmittedInitial |= isInitial && !isDefault;
        return isInitial;
    }

    private TypeShape DerivedOf(JsonElement value, TypeShape declared) =>
        declared.Discriminator is { } discriminator && value.TryGetProperty(discriminator, out var name)
        && declared.Derived?.TryGetValue(name.ToString(), out var position) == true
            ? _type.Shape[position]
            : declared;

    private void WriteProperties(JsonElement value, TypeShape declared, bool isCommand)
    {
        var owner = DerivedOf(value, declared);
        var properties = value.EnumerateObject().Select(property => (property.Name, property.Value));
        foreach (var (name, part) in properties.OrderBy(property => property.Name, StringComparer.Ordinal))
        {
            if (!Omits(name, part, owner, isCommand))
            {
                _writer.Byte((byte)':');
                _writer.Text(name);
                Write(part, _type.Shape[owner.Properties?.GetValueOrDefault(name) ?? owner.Element]);
            }
        }

        _writer.Byte((byte)'}');
    }

    private void Write(JsonElement value, TypeShape shape)
    {
        _writer.Byte((byte)value.ValueKind);
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                WriteProperties(value, shape, isCommand: false);
                break;
            case JsonValueKind.Array:
                _writer.Int32(value.GetArrayLength());
                foreach (var item in value.EnumerateArray())
                {
                    Write(item, _type.Shape[shape.Element]);
                }

                break;
            default:
                _writer.Text(value.ToString());
                break;
        }
    }
}
