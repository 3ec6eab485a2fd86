using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Reads JSON that this or another version of the application has written, without creating its objects. One thread.
/// </summary>
internal sealed class JsonScan
{
    private readonly List<JsonColumn> _columns = [];
    private readonly JsonColumn _root;
    private long _objects;

    // The sum of all hashes so far. What it gains during an element of a set describes that element as a whole.
    private ulong _total;

    /// <summary>A scan of values of this type. It can run repeatedly.</summary>
    public JsonScan(JsonTypeInfo type) => _root = new JsonColumn(parent: null, "$", type, _columns);

    /// <summary>
    /// A stored property that its class does not have. If that class also has a property that is not stored
    /// (<c>Added</c>), the property was probably renamed; such a pair comes first.
    /// </summary>
    public (string Name, string? Added)? Unknown { get; private set; }

    /// <summary>
    /// The first unknown property that has another value than its initial one; null if there is none. Empty values
    /// count as initial if the initial value is null. If it was not recorded, null, 0, false and empty values count as
    /// initial, unless the object also lacks a property, whose initial value could replace them.
    /// </summary>
    public string? UnknownData { get; private set; }

    /// <summary>Whether an object lacks a property that its class always writes.</summary>
    public bool LacksProperty { get; private set; }

    /// <summary>The <see cref="InitialValues"/> of the version that has written the JSON.</summary>
    public InitialValues? Initial { get; init; }

    /// <summary>The memory that the objects of the value need, by the layout of a 64-bit process.</summary>
    public long ObjectBytes { get; private set; }

    /// <summary>The columns that the scans have met.</summary>
    public IReadOnlyList<JsonColumn> Columns => _columns;

    /// <summary>Reads a value, and returns its digest.</summary>
    /// <param name="json">The value.</param>
    /// <param name="omitsAbsent">Whether to omit the properties that the value never has. They may be new.</param>
    public StateDigest Run(ReadOnlySequence<byte> json, bool omitsAbsent = false)
    {
        Unknown = null;
        UnknownData = null;
        LacksProperty = false;
        ObjectBytes = 0;
        _columns.ForEach(column => (column.Sum, column.IsMet) = (0, false));
        var reader = JsonImage.ReaderOf(json);
        reader.Read();
        Visit(ref reader, _root, place: 0);

        // Derived types can have properties with the same name.
        return new StateDigest(
        [
            .. _columns.Where(column => !omitsAbsent || !column.IsOfWholeElements).GroupBy(column => column.Id)
                .Where(same => !omitsAbsent || same.All(column => column.IsMet || column.Sum != 0))
                .Select(same => new JsonColumn.Total(
                    same.First().Path, same.Key, same.Aggregate(0UL, (sum, column) => sum + column.Sum))),
        ]);
    }

    /// <summary>Skips a value. Returns its hash; 0 if it is no more than a default, "", [] or {}.</summary>
    public static ulong SkipData(ref Utf8JsonReader reader)
    {
        var (start, isNumber) = (reader.TokenStartIndex, reader.TokenType == JsonTokenType.Number);
        var isDefault = reader.TokenType == JsonTokenType.String && reader.GetString() is "00:00:00" or "0001-01-01"
            or "0001-01-01T00:00:00" or "0001-01-01T00:00:00+00:00" or "00000000-0000-0000-0000-000000000000";
        var hash = HashOf(ref reader, isTime: false, place: 0);
        var isEmpty = !isNumber && reader.BytesConsumed - start <= 2;
        return isDefault || isEmpty ? 0 : hash;
    }

    /// <summary>Returns the bytes of the current token.</summary>
    public static ReadOnlySpan<byte> TextOf(scoped ref Utf8JsonReader reader) =>
        reader.HasValueSequence ? reader.ValueSequence.ToArray() : reader.ValueSpan;

    private static long LengthOf(ref Utf8JsonReader reader) =>
        reader.HasValueSequence ? reader.ValueSequence.Length : reader.ValueSpan.Length;

    // A default value has the hash 0, like one that JSON omits. A local time depends on the zone of its store.
    private static ulong HashOf(ref Utf8JsonReader reader, bool isTime, ulong place)
    {
        var text = TextOf(ref reader);
        if (reader.TokenType is JsonTokenType.Null or JsonTokenType.False
            || (reader.TokenType == JsonTokenType.Number && text is [(byte)'0']))
        {
            return 0;
        }

        if (isTime && text is [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _]
            && reader.TryGetDateTimeOffset(out var time))
        {
            return Hash64.Join(place, (ulong)time.UtcTicks);
        }

        var hash = Hash64.Join(place, text);
        if (reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject)
        {
            for (var depth = reader.CurrentDepth; reader.Read() && reader.CurrentDepth > depth;)
            {
                hash = Hash64.Join(hash, TextOf(ref reader));
            }
        }

        return hash;
    }

    // The properties usually come in the order of the class.
    private static int Find(ref Utf8JsonReader reader, JsonColumn.Property[] properties, int next)
    {
        for (var i = 0; i < properties.Length; i++, next++)
        {
            next = next < properties.Length ? next : 0;
            if (reader.ValueTextEquals(properties[next].Name.Span))
            {
                return next;
            }
        }

        return -1;
    }

    // Returns null if the class keeps unknown properties.
    private static string? DescribeUnknown(JsonColumn owner, string? name) =>
        owner.Info is { } type && !type.Properties.Any(property => property.IsExtensionData)
            ? StoredJson.Clean($"{TypeRules.NameOf(type.Type)}.{name}")
            : null;

    private void Add(JsonColumn column, ulong hash)
    {
        column.Sum += hash;
        _total += hash;
    }

    private void AddPlain(ref Utf8JsonReader reader, JsonColumn column, ulong place)
    {
        var token = reader.TokenType;
        var hash = HashOf(ref reader, column.IsTime, place);
        Add(column, hash);
        if (column.Zeros is { } zeros)
        {
            zeros.IsMet = true;
            zeros.Sum += hash == 0 && token != JsonTokenType.Null ? Hash64.Join(place, (ulong)token) : 0;
        }
    }

    private bool TryAddEnum(ref Utf8JsonReader reader, JsonColumn column, ulong place)
    {
        if (reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out var value))
        {
            column.Numbers.Add(value);
        }
        else if (reader.TokenType == JsonTokenType.String
            && column.NumberOf(reader.GetString() ?? string.Empty) is { } named)
        {
            value = named;
        }
        else
        {
            return false;
        }

        foreach (var member in column.MembersOf(value))
        {
            member.Sum += place;
            _total += Hash64.Join(place, member.Id);
        }

        return true;
    }

    // The place is the hash of all names, keys and positions that lead to the value.
    private void Visit(ref Utf8JsonReader reader, JsonColumn column, ulong place)
    {
        column.IsMet = true;
        ObjectBytes += column.Size.OfValue(reader.TokenType, LengthOf(ref reader));
        switch (column.Kind, reader.TokenType)
        {
            case (JsonTypeInfoKind.Object, JsonTokenType.StartObject):
                Add(column, place);
                VisitProperties(ref reader, column, place);
                break;
            case (JsonTypeInfoKind.Dictionary, JsonTokenType.StartObject):
            case (JsonTypeInfoKind.Enumerable, JsonTokenType.StartArray):
                Add(column, place);
                VisitElements(ref reader, column, place);
                break;
            case var _ when !column.IsEnum || !TryAddEnum(ref reader, column, place):
                AddPlain(ref reader, column, place);
                break;
            default:
                break;
        }
    }

    private void VisitElements(ref Utf8JsonReader reader, JsonColumn column, ulong place)
    {
        for (var i = 0UL; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray);)
        {
            var isKey = reader.TokenType == JsonTokenType.PropertyName;
            var own = isKey ? Hash64.Join(place, TextOf(ref reader)) : Hash64.Join(place, column.IsSet ? 0 : i++);
            Add(column, own);
            ObjectBytes += column.Size.OfEntry(isKey ? LengthOf(ref reader) : 0);
            if (isKey)
            {
                reader.Read();
            }

            var before = _total;
            Visit(ref reader, column.Element, own);
            if (column.WholeElements is { } whole)
            {
                // The elements of a set share their place, so the sums of their parts do not tell what belongs
                // together.
                Add(whole, Hash64.Join(own, _total - before));
            }
        }
    }

    private void VisitProperties(ref Utf8JsonReader reader, JsonColumn column, ulong place)
    {
        var (number, next, written, unknown) = (++_objects, 0, 0, default(string));
        string? unrecorded = null;
        var discriminator = column.Info?.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (discriminator is not null && reader.ValueTextEquals(discriminator) && reader.Read())
            {
                var type = reader.TokenType == JsonTokenType.String ? reader.GetString() : $"{reader.GetInt32()}";
                Add(column, Hash64.Join(place, TextOf(ref reader)));
                column = column.DerivedOf(type ?? string.Empty) ?? column;
                continue;
            }

            var found = Find(ref reader, column.Properties, next);
            var property = found < 0 ? null : column.Properties[found];
            var name = property is null ? reader.GetString() : null;
            written += property?.IsAlwaysWritten == true ? 1 : 0;
            property?.SeenIn = number;
            next = found + 1;
            reader.Read();
            if (property?.Column is { } values)
            {
                Visit(ref reader, values, Hash64.Join(place, property.Id));
            }
            else if (SkipUnread(ref reader, column, name) && UnknownData is null)
            {
                // The first property with data is the one to report.
                UnknownData = DescribeUnknown(column, name);
                unknown = name;
            }

            unknown ??= name;
            if (name is not null && Initial?.IsRecorded(column.Info, name) == false)
            {
                unrecorded ??= name;
            }
        }

        var lacksProperty = written < column.AlwaysWritten;
        LacksProperty |= lacksProperty;
        if (lacksProperty && unrecorded is not null)
        {
            UnknownData ??= DescribeUnknown(column, unrecorded);
        }

        if (unknown is not null && Unknown?.Added is null)
        {
            NoteUnknown(column, unknown, number);
        }
    }

    // Returns whether the value is data. A property without a name is ignored on purpose.
    private bool SkipUnread(ref Utf8JsonReader reader, JsonColumn owner, string? name)
    {
        var start = reader;
        var value = InitialValues.SkipValue(ref reader);
        if (name is null)
        {
            return false;
        }

        var isInitial = Initial?.IsInitial(owner.Info, name, value);

        // An application can delete a property that was never set, or set only to empty texts and collections.
        var isScalar = start.TokenType is JsonTokenType.Number or JsonTokenType.False;
        var replacesNull = !isScalar && Initial?.IsInitial(owner.Info, name, InitialValues.Null) == true;
        if (isInitial is null || replacesNull)
        {
            return SkipData(ref start) != 0;
        }

        return !isInitial.Value;
    }

    private void NoteUnknown(JsonColumn column, string name, long number)
    {
        var added = Array.Find(column.Properties, one => one.IsAlwaysWritten && one.SeenIn < number);
        if ((Unknown is null || added is not null) && DescribeUnknown(column, name) is { } described)
        {
            Unknown = (described, added?.Info.Name);
        }
    }
}
