using System.Globalization;
using System.Text.Json;

namespace Sampan.Shapes;

/// <summary>Decides whether another version reads a number, a text or a member of an enum as it was meant.</summary>
internal static class PlainValues
{
    /// <summary>Whether a value that was written as one type is read as the same value by another type.</summary>
    public static bool Fits(JsonElement value, TypeShape own, TypeShape other, bool isKey) => value.ValueKind switch
    {
        _ when other.Members is { } members => FitsEnum(value, own, members, other.ReadsNames || isKey),
        _ when string.Equals(own.Kind, other.Kind, StringComparison.Ordinal) => true,
        JsonValueKind.Number => FitsNumber(value, other.Kind),
        JsonValueKind.String when isKey && other.Kind is not nameof(String) && IsNumber($"{value}") =>
            FitsNumber(JsonElement.Parse($"{value}"), other.Kind),
        JsonValueKind.String => FitsText(value, other.Kind),
        _ => false,
    };

    private static bool IsNumber(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number)
        && string.Equals(number.ToString(CultureInfo.InvariantCulture), text, StringComparison.Ordinal);

    private static bool FitsNumber(JsonElement value, string kind) => kind switch
    {
        nameof(Byte) => value.TryGetByte(out _),
        nameof(SByte) => value.TryGetSByte(out _),
        nameof(Int16) => value.TryGetInt16(out _),
        nameof(UInt16) => value.TryGetUInt16(out _),
        nameof(Int32) => value.TryGetInt32(out _),
        nameof(UInt32) => value.TryGetUInt32(out _),
        nameof(Int64) => value.TryGetInt64(out _),
        nameof(UInt64) => value.TryGetUInt64(out _),
        nameof(Decimal) => value.TryGetDecimal(out var exact) && IsSame(value, exact),
        nameof(Double) => value.TryGetDouble(out var wide) && double.IsFinite(wide) && IsSame(value, wide),
        nameof(Single) => value.TryGetSingle(out var narrow) && float.IsFinite(narrow) && IsSame(value, narrow),
        _ => false,
    };

    private static bool IsSame(JsonElement value, IFormattable read) =>
        JsonElement.DeepEquals(value, JsonElement.Parse(read.ToString(format: null, CultureInfo.InvariantCulture)));

    private static bool FitsText(JsonElement value, string kind) => kind switch
    {
        nameof(String) => true,
        nameof(Guid) => value.TryGetGuid(out _),
        nameof(DateTime) => value.TryGetDateTime(out var time) && time.Kind != DateTimeKind.Local,
        nameof(DateTimeOffset) => value.TryGetDateTime(out var time) && time.Kind != DateTimeKind.Unspecified,
        _ => false,
    };

    private static bool FitsEnum(JsonElement value, TypeShape own, Dictionary<string, long> other, bool readsNames)
    {
        var members = own.Members ?? [with(StringComparer.Ordinal)];
        if (value.ValueKind == JsonValueKind.String)
        {
            var names = $"{value}".Split(',', StringSplitOptions.TrimEntries);
            return readsNames && names.All(name => other.ContainsKey(name) || IsNumber(name));
        }

        if (value.ValueKind != JsonValueKind.Number || !value.TryGetInt64(out var number))
        {
            return value.ValueKind == JsonValueKind.Number;
        }

        var named = members.Where(member => member.Value == number
            || (own.HasFlags && member.Value != 0 && (number & member.Value) == member.Value));
        return named.All(
            member => other.TryGetValue(member.Key, out var theirs) ? theirs == member.Value : IsRenamed(member));

        bool IsRenamed(KeyValuePair<string, long> member) =>
            other.Any(theirs => theirs.Value == member.Value && !members.ContainsKey(theirs.Key));
    }
}
