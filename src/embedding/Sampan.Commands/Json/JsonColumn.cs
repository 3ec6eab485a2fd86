using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// All values at one path of a state, without the keys and positions in collections. A <see cref="JsonScan"/> creates
/// the children of a column when it meets its first value.
/// </summary>
internal sealed class JsonColumn
{
    private static readonly Type[] _sets =
    [
        typeof(HashSet<>), typeof(ISet<>), typeof(IReadOnlySet<>), typeof(ImmutableHashSet<>), typeof(IImmutableSet<>),
        typeof(ConcurrentBag<>),
    ];

    private static readonly Type[] _open = [typeof(object), typeof(JsonElement), typeof(JsonNode), typeof(JsonValue)];

    private readonly JsonColumn? _parent;
    private readonly List<JsonColumn> _all;
    private readonly Dictionary<string, JsonColumn?> _derived = new(StringComparer.Ordinal);
    private readonly Dictionary<long, JsonColumn[]> _values = [];
    private readonly Dictionary<string, long?> _named = new(StringComparer.Ordinal);
    private (JsonColumn Column, long Value)[]? _members;
    private int? _alwaysWritten;
    private JsonColumn? _whole;

    /// <summary>Creates a column, and adds it to a list.</summary>
    public JsonColumn(JsonColumn? parent, string path, JsonTypeInfo? info, List<JsonColumn> all)
    {
        (_parent, Path, Id, Info, _all) = (parent, path, Hash64.Of(path), info, all);
        Kind = info?.Kind ?? JsonTypeInfoKind.None;
        IsSet = info is { Type.IsGenericType: true } && _sets.Contains(info.Type.GetGenericTypeDefinition());
        IsEnum = info is { Type.IsEnum: true } && Enum.GetNames(info.Type).Length > 0;
        IsTime = info?.Type == typeof(DateTime);
        Size = new ObjectSize(info);
        all.Add(this);
    }

    /// <summary>The path.</summary>
    public string Path { get; }

    /// <summary>The hash of the path.</summary>
    public ulong Id { get; private init; }

    /// <summary>The type of the values; null if a converter decides their form.</summary>
    public JsonTypeInfo? Info { get; }

    /// <summary>The form of the values.</summary>
    public JsonTypeInfoKind Kind { get; }

    /// <summary>Whether the values are collections without an order.</summary>
    public bool IsSet { get; }

    /// <summary>Whether the values are those of an enum with members.</summary>
    public bool IsEnum { get; }

    /// <summary>Whether the values are of type <see cref="DateTime"/>.</summary>
    public bool IsTime { get; }

    /// <summary>The memory that the values need.</summary>
    public ObjectSize Size { get; }

    /// <summary>Whether it is the column <see cref="WholeElements"/> of a set.</summary>
    public bool IsOfWholeElements { get; private init; }

    /// <summary>The sum of the hashes of the values, each with its keys and positions.</summary>
    public ulong Sum { get; set; }

    /// <summary>Whether the scan has met a value, even a default one.</summary>
    public bool IsMet { get; set; }

    /// <summary>The values of the enum that were stored as numbers.</summary>
    public HashSet<long> Numbers { get; } = [];

    /// <summary>The properties of an object.</summary>
    public Property[] Properties => field ??=
    [
        .. (Info?.Properties ?? []).Where(property => !property.IsExtensionData).Select(property => new Property(
            property,
            property.Get is null
                ? null
                : ChildOf($".{property.Name}", property.CustomConverter is null ? property.PropertyType : null))),
    ];

    /// <summary>The number of properties that each object has in JSON.</summary>
    public int AlwaysWritten => _alwaysWritten ??= Properties.Count(property => property.IsAlwaysWritten);

    /// <summary>The elements of a collection.</summary>
    public JsonColumn Element => field ??= ChildOf("[*]", Info?.ElementType);

    /// <summary>
    /// The hashes of whole elements, if these are sets of objects or collections. Its ID depends on the type of the
    /// elements, so two versions compare it only if that has not changed.
    /// </summary>
    public JsonColumn? WholeElements => IsSet && Element is { Info: { Kind: not JsonTypeInfoKind.None } type }
        ? _whole ??= new JsonColumn(this, $"{Path}[*]", info: null, _all)
        {
            Id = Hash64.Join(Id, JsonShape.HashOfNames(type)),
            IsOfWholeElements = true,
        }
        : null;

    /// <summary>
    /// The places of <c>0</c> and <c>false</c>, if the values can also be null. The sum of this column treats all three
    /// as absent, because JSON can omit a default value.
    /// </summary>
    public JsonColumn? Zeros => MayBeZeroOrNull
        ? field ??= new JsonColumn(this, Path, info: null, _all) { Id = Hash64.Join(Id, "zeros"u8) }
        : null;

    private bool MayBeZeroOrNull { get; init; }

    /// <summary>Returns the same column for a derived type; null if its name is unknown.</summary>
    public JsonColumn? DerivedOf(string name)
    {
        if (!_derived.TryGetValue(name, out var column))
        {
            column = _derived[name] = Info?.PolymorphismOptions?.DerivedTypes
                .Where(one => string.Equals($"{one.TypeDiscriminator}", name, StringComparison.Ordinal))
                .Select(one => new JsonColumn(this, Path, JsonShape.InfoOf(one.DerivedType, Info), _all))
                .FirstOrDefault();
        }

        return column;
    }

    /// <summary>
    /// Returns the columns of the members that a value of an enum names. With one column for each name, a member whose
    /// number has changed is a difference, and a renamed member is none.
    /// </summary>
    public JsonColumn[] MembersOf(long value) => _values.GetValueOrDefault(value) ?? FindMembers(value);

    /// <summary>Returns the value of the enum that its converter reads from a name; null if it reads none.</summary>
    public long? NumberOf(string name)
    {
        if (!_named.TryGetValue(name, out var number) && Info is { } info)
        {
            var json = $"\"{JsonEncodedText.Encode(name)}\"";
            UserCode.Try(() => _named[name] = EnumTable.NumberOf(JsonSerializer.Deserialize(json, info)));
            _named.TryAdd(name, null);
            number = _named[name];
        }

        return number;
    }

    private JsonColumn[] FindMembers(long value)
    {
        var type = Info?.Type ?? typeof(Enum);
        _members ??=
        [
            .. EnumTable.MembersOf(type).Select(one => (ChildOf($"={one.Key}", type: null), one.Value)),
        ];
        return _values[value] =
            [.. _members.Where(member => EnumTable.Names(type, value, member.Value)).Select(member => member.Column)];
    }

    // The values of a recursive type share the columns of its outermost use.
    private JsonColumn ChildOf(string step, Type? type)
    {
        var info = type is null || Info is null ? null : JsonShape.InfoOf(type, Info);
        var same = info?.Kind == JsonTypeInfoKind.Object ? this : null;
        while (same is not null && same.Info != info)
        {
            same = same._parent;
        }

        var mayBeBoth = type is not null && (Nullable.GetUnderlyingType(type) is not null || _open.Contains(type));
        return same ?? new JsonColumn(this, Path + step, info, _all) { MayBeZeroOrNull = mayBeBoth };
    }

    /// <summary>The result of a scan for one column.</summary>
    public readonly record struct Total(string Path, ulong Id, ulong Sum);

    /// <summary>A property. It has no column if its stored values are ignored.</summary>
    public sealed class Property(JsonPropertyInfo info, JsonColumn? column)
    {
        /// <summary>Its JSON form.</summary>
        public JsonPropertyInfo Info => info;

        /// <summary>Its values.</summary>
        public JsonColumn? Column => column;

        /// <summary>Whether JSON has it even with a default value.</summary>
        public bool IsAlwaysWritten { get; } = column is not null && info.ShouldSerialize is null;

        /// <summary>Its stored name.</summary>
        public ReadOnlyMemory<byte> Name { get; } = Encoding.UTF8.GetBytes(info.Name);

        /// <summary>The hash of that name.</summary>
        public ulong Id { get; } = Hash64.Of(info.Name);

        /// <summary>The number of the last object that had it.</summary>
        public long SeenIn { get; set; }
    }
}
