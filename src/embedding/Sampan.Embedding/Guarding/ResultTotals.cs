using System.Text.Json;
using Sampan.Base;
using Sampan.Json;

namespace Sampan.Guarding;

/// <summary>Sums of the hashes of all results, by the name of their command. One thread.</summary>
/// <remarks>
/// For each name, the bytes have its hash (8), the <see cref="JsonShape"/> of its results (8), and the sums for their
/// kinds (8) and their values (8). The message of a refusal is no part of them, so a new version can reword it.
/// </remarks>
internal sealed class ResultTotals(JsonSerializerOptions json)
{
    private readonly SortedDictionary<ulong, Total> _all = [];
    private readonly Dictionary<StoredType, Total> _used = [];

    /// <summary>Adds the result of a command.</summary>
    public void Add(StoredType type, ulong index, ReadOnlySpan<byte> result, Type? resultType)
    {
        if (!_used.TryGetValue(type, out var total))
        {
            var name = Hash64.Of(type.Text);
            total = _used[type] = _all[name] = _all.GetValueOrDefault(name) ?? new Total();
            total.Name = type.Text;
        }

        total.Kinds += Hash64.Join(index, result[0]);
        if (result[0] == (byte)ResultKind.Value && resultType is not null)
        {
            total.Values += Hash64.Join(index, result);
            total.Shape ??= JsonShape.HashOf(json.GetTypeInfo(resultType));
        }
    }

    /// <summary>Continues with the sums of a snapshot.</summary>
    public void Decode(ReadOnlySpan<byte> bytes)
    {
        _all.Clear();
        _used.Clear();
        for (var reader = ByteReader.OfSpan(bytes); reader.HasMore;)
        {
            var (name, _) = (reader.UInt64(), reader.UInt64());
            _all[name] = new Total { Kinds = reader.UInt64(), Values = reader.UInt64() };
        }
    }

    /// <summary>Returns the sums.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter(32 * _all.Count);
        foreach (var (name, total) in _all)
        {
            writer.UInt64(name, total.Shape ?? 0, total.Kinds, total.Values);
        }

        return writer.Finish();
    }

    /// <summary>Returns a command whose results differ from those in encoded sums; null if there is none.</summary>
    public string? FindDifference(ReadOnlySpan<byte> other)
    {
        for (var reader = ByteReader.OfSpan(other); reader.HasMore;)
        {
            var (name, shape, kinds, values) = (reader.UInt64(), reader.UInt64(), reader.UInt64(), reader.UInt64());
            if (_all.GetValueOrDefault(name) is { Name: { } text } own
                && (own.Kinds != kinds || (shape != 0 && own.Shape == shape && own.Values != values)))
            {
                return text;
            }
        }

        return null;
    }

    private sealed class Total
    {
        public string? Name { get; set; }

        public ulong? Shape { get; set; }

        public ulong Kinds { get; set; }

        public ulong Values { get; set; }
    }
}
