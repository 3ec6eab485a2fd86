using System.Buffers.Binary;
using System.Security.Cryptography;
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
    private readonly ByteWriter _writer = new();
    private readonly StoredType _type;
    private readonly bool _omitsInitial;
    private bool _hasOmittedInitial;
    private bool _hasKeptDefault;

    private CommandHash(StoredType type, bool omitsInitial)
    {
        _type = type;
        _omitsInitial = omitsInitial;
    }

    /// <summary>Returns the hash of a command whose enums are written as names.</summary>
    /// <returns>
    /// The hash, and the one under which release 0.4 has stored the same command, if that is another one. That release
    /// omitted <c>0</c>, <c>false</c> and <c>null</c> instead of initial values. Where these are data, its hash also
    /// fits a different command, and is not returned.
    /// </returns>
    public static (UInt128 Hash, UInt128? Earlier) Of(StoredType type, byte[] json)
    {
        using var document = JsonDocument.Parse(json, new() { MaxDepth = JsonContract.DepthMax });
        var current = new CommandHash(type, omitsInitial: true);
        var hash = current.Compute(document.RootElement);
        return current is { _hasOmittedInitial: true, _hasKeptDefault: false }
            ? (hash, new CommandHash(type, omitsInitial: false).Compute(document.RootElement))
            : (hash, null);
    }

    private UInt128 Compute(JsonElement command)
    {
        _writer.Bytes(_type.Name);
        if (command.ValueKind == JsonValueKind.Object)
        {
            WriteProperties(command, _type.Shape.Root, isCommand: true);
        }
        else
        {
            Write(command, _type.Shape.Root);
        }

        return BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(_writer.Written));
    }

    private bool IsDefault(JsonProperty property)
    {
        if (_type.Json.Properties.FirstOrDefault(one => property.NameEquals(one.Name)) is not { } declared)
        {
            return false;
        }

        if (!declared.PropertyType.IsValueType || Nullable.GetUnderlyingType(declared.PropertyType) is not null)
        {
            return property.Value.ValueKind == JsonValueKind.Null;
        }

        return property.Value.GetRawText() is "0" or "false";
    }

    private bool Omits(JsonProperty property, TypeShape owner, bool isCommand)
    {
        var isDefault = isCommand && IsDefault(property);
        if (!_omitsInitial || owner.Initial?.GetValueOrDefault(property.Name) is not { } initial)
        {
            return isDefault;
        }

        var isInitial = string.Equals(property.Value.GetRawText(), initial, StringComparison.Ordinal);
        _hasOmittedInitial |= isInitial && !isDefault;
        _hasKeptDefault |= isDefault && !isInitial;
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
        var kept = value.EnumerateObject().Where(property => !Omits(property, owner, isCommand));
        foreach (var property in kept.OrderBy(property => property.Name, StringComparer.Ordinal))
        {
            _writer.Byte((byte)':');
            _writer.Text(property.Name);
            Write(property.Value, _type.Shape[owner.Properties?.GetValueOrDefault(property.Name) ?? owner.Element]);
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
