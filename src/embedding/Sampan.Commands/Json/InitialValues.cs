using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;

namespace Sampan.Json;

/// <summary>
/// The values that the classes of a state give the properties that their JSON lacks. An earlier version of the
/// application loses nothing when it drops a new property that still has this value.
/// </summary>
/// <remarks>Each value is a row behind those of the <see cref="EnumTable"/>: its ID (8) and 0 (8).</remarks>
internal static class InitialValues
{
    /// <summary>Identifies the name of a property together with the hash of a value.</summary>
    public static ulong IdOf(string name, ulong value) => Hash64.Join(Hash64.Of(name), value);

    /// <summary>Encodes the rows. A class that cannot be read from an empty object has none.</summary>
    public static byte[] Encode(JsonTypeInfo state)
    {
        var writer = new ByteWriter();
        foreach (var type in JsonShape.PartsOf(state).Where(info => info.Kind == JsonTypeInfoKind.Object))
        {
            UserCode.Try(
                () => Write(JsonSerializer.SerializeToUtf8Bytes(JsonSerializer.Deserialize("{}"u8, type), type)));
        }

        return writer.Finish();

        void Write(byte[] json)
        {
            var reader = new Utf8JsonReader(json);
            for (reader.Read(); reader.Read() && reader.TokenType == JsonTokenType.PropertyName;)
            {
                var name = reader.GetString() ?? string.Empty;
                reader.Read();
                if (JsonScan.SkipData(ref reader) is not 0 and var value)
                {
                    writer.UInt64(IdOf(name, value), 0);
                }
            }
        }
    }

    /// <summary>Returns the IDs of all rows.</summary>
    public static HashSet<ulong> Decode(ReadOnlySpan<byte> rows)
    {
        var all = new HashSet<ulong>();
        for (var reader = ByteReader.OfSpan(rows); reader.HasMore; reader.UInt64())
        {
            all.Add(reader.UInt64());
        }

        return all;
    }
}
