using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Json;

namespace Sampan.Shapes;

/// <summary>
/// What one version of an application can read of a command. Its text travels among the names of the commands: the
/// name of the command, a zero, and the JSON of its types.
/// </summary>
internal sealed class CommandShape
{
    private const char Separator = '\0';
    private const int InitialLengthMax = 64;

    private readonly List<TypeShape> _types;

    private CommandShape(string text, List<TypeShape> types) => (Text, _types) = (text, types);

    /// <summary>The form in which stores exchange it.</summary>
    public string Text { get; }

    /// <summary>The command itself.</summary>
    public TypeShape Root => _types[1];

    /// <summary>Returns a type by its position. Position 0 reads any value.</summary>
    public TypeShape this[int position] => _types[position];

    /// <summary>Describes a command by its complete types.</summary>
    public static CommandShape Of(string name, JsonTypeInfo command)
    {
        List<TypeShape> types = [new TypeShape()];
        var positions = new Dictionary<Type, int>();
        PositionOf(command.Type);
        var json = JsonSerializer.Serialize(types, ShapeJson.Default.ListTypeShape);
        return new CommandShape($"{name}{Separator}{json}", types);

        int PositionOf(Type? type)
        {
            if (type is null || positions.ContainsKey(type))
            {
                return type is null ? 0 : positions[type];
            }

            var shape = new TypeShape { IsValueType = type.IsValueType && Nullable.GetUnderlyingType(type) is null };
            positions[type] = types.Count;
            types.Add(shape);
            if (command.Options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var info))
            {
                Describe(shape, info, PositionOf);
            }

            return positions[type];
        }
    }

    /// <summary>Whether a text among the names of commands is the shape of the command with this name.</summary>
    public static bool IsOf(string text, string name) =>
        text.Length > name.Length && text[name.Length] == Separator && text.StartsWith(name, StringComparison.Ordinal);

    /// <summary>Reads the text that another store has sent.</summary>
    public static CommandShape Parse(string text) => new(
        text,
        JsonSerializer.Deserialize(text.AsSpan(text.LastIndexOf(Separator) + 1), ShapeJson.Default.ListTypeShape)
            ?? []);

    private static void Describe(TypeShape shape, JsonTypeInfo info, Func<Type?, int> positionOf)
    {
        switch (info.Kind)
        {
            case JsonTypeInfoKind.Object:
                DescribeClass(shape, info, positionOf);
                break;
            case JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary:
                shape.Kind = info.Kind == JsonTypeInfoKind.Dictionary ? TypeShape.Map : TypeShape.List;
                shape.Key = positionOf(info.KeyType);
                shape.Element = positionOf(info.ElementType);
                break;
            case JsonTypeInfoKind.None when info.Converter is ISerializedType:
                shape.Kind = TypeShape.Serialized;
                break;
            case JsonTypeInfoKind.None when !TypeRules.IsOfNet(info.Converter.GetType()):
                break;
            case JsonTypeInfoKind.None when info.Type.IsEnum:
                DescribeEnum(shape, info);
                break;
            default:
                var isJson = info.Type == typeof(object)
                    || info.Type.Namespace is "System.Text.Json" or "System.Text.Json.Nodes";
                shape.Kind = isJson ? TypeShape.Any : TypeRules.NameOf(info.Type);
                break;
        }
    }

    // A property without a getter is marked with [JsonIgnore]. One that is only written is computed, and not read.
    private static void DescribeClass(TypeShape shape, JsonTypeInfo info, Func<Type?, int> positionOf)
    {
        var known = info.Properties.Where(one => !one.IsExtensionData && (one.Get is null || TypeRules.IsRead(one)));
        shape.Kind = TypeShape.Class;
        shape.Properties = known.ToDictionary(
            one => one.Name,
            one => one is { Get: not null, CustomConverter: null } ? positionOf(one.PropertyType) : 0,
            StringComparer.Ordinal);
        shape.Initial = FindConstants(info);
        string[] required = [.. info.Properties.Where(one => one.IsRequired).Select(one => one.Name)];
        shape.Required = required.Length > 0 ? required : null;
        shape.KeepsUnknown = info.Properties.Any(one => one.IsExtensionData);
        shape.Discriminator = info.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        shape.Derived = info.PolymorphismOptions?.DerivedTypes.Where(one => one.TypeDiscriminator is not null)
            .DistinctBy(one => $"{one.TypeDiscriminator}", StringComparer.Ordinal)
            .ToDictionary(
                one => $"{one.TypeDiscriminator}", one => positionOf(one.DerivedType), StringComparer.Ordinal);
    }

    // A new ID or the time would give each process another shape.
    private static Dictionary<string, string>? FindConstants(JsonTypeInfo info)
    {
        var again = InitialValues.Find(info) ?? [with(StringComparer.Ordinal)];
        return InitialValues.Find(info)?.Intersect(again).Where(one => one.Value.Length <= InitialLengthMax)
            .ToDictionary(StringComparer.Ordinal);
    }

    private static void DescribeEnum(TypeShape shape, JsonTypeInfo info)
    {
        shape.Kind = TypeShape.Enum;
        shape.HasFlags = info.Type.IsDefined(typeof(FlagsAttribute), inherit: false);
        shape.Members = new(StringComparer.Ordinal);
        foreach (var (name, number) in EnumTable.MembersOf(info.Type))
        {
            var stored = JsonSerializer.SerializeToElement(Enum.Parse(info.Type, name), info);
            shape.ReadsNames = stored.ValueKind == JsonValueKind.String;
            shape.Members[shape.ReadsNames ? $"{stored}" : name] = number;
        }
    }
}
