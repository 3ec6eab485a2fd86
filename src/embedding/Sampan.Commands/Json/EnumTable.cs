using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;

namespace Sampan.Json;

/// <summary>The numbers that the members of a state's enums had when a snapshot was written.</summary>
internal static class EnumTable
{
    /// <summary>Returns the members of an enum.</summary>
    public static IEnumerable<KeyValuePair<string, long>> MembersOf(Type type) =>
        Enum.GetNames(type).Select(name => KeyValuePair.Create(name, NumberOf(Enum.Parse(type, name))));

    /// <summary>Returns the number of a boxed value of an enum.</summary>
    public static long NumberOf<TValue>(TValue value) => Convert.GetTypeCode(value) == TypeCode.UInt64
        ? (long)Convert.ToUInt64(value, CultureInfo.InvariantCulture)
        : Convert.ToInt64(value, CultureInfo.InvariantCulture);

    /// <summary>Whether a value is a member, or includes it as a flag.</summary>
    public static bool Names(Type type, long value, long member) => value == member
        || (member != 0 && (value & member) == member && type.IsDefined(typeof(FlagsAttribute), inherit: false));

    /// <summary>Encodes the table: for each member, the hash of <c>Enum.Member</c> (8) and its number (8).</summary>
    public static byte[] Encode(JsonTypeInfo state)
    {
        var writer = new ByteWriter();
        foreach (var type in JsonShape.PartsOf(state).Select(info => info.Type).Where(type => type.IsEnum))
        {
            foreach (var (name, number) in MembersOf(type))
            {
                writer.UInt64(IdOf(type, name), (ulong)number);
            }
        }

        return writer.Finish();
    }

    /// <summary>
    /// Describes a member that scanned JSON has under a number that is no longer its own, or is null.
    /// </summary>
    public static string? FindShift(ReadOnlySpan<byte> table, JsonScan scan)
    {
        var stored = new List<(ulong Id, long Number)>();
        for (var reader = ByteReader.OfSpan(table); reader.HasMore;)
        {
            stored.Add((reader.UInt64(), reader.Int64()));
        }

        // Enums in different classes can have the same name.
        var numbers = stored.ToLookup(member => member.Id, member => member.Number);
        return (from column in scan.Columns
                let type = column.Info?.Type
                where column.Numbers.Count > 0
                from member in MembersOf(type)
                let earlier = numbers[IdOf(type, member.Key)]
                from old in earlier
                where !earlier.Contains(member.Value) && column.Numbers.Any(value => Names(type, value, old))
                select $"{type.Name}.{member.Key} was stored as {old} at {column.Path}, but is now {member.Value}")
            .FirstOrDefault();
    }

    private static ulong IdOf(Type type, string member) => Hash64.Of($"{type.Name}.{member}");
}
