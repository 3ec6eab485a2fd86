using System.Text.Json;

namespace Sampan.Quotas;

/// <summary>The permits that a quota or one of its partitions has given. Times are Unix milliseconds.</summary>
internal sealed record PermitRecord
{
    /// <summary>The format that this version writes.</summary>
    public const int CurrentFormat = 1;

    /// <summary>The number of steps in a window. The permits of a step share an entry.</summary>
    public const int Steps = 60;

    // Only a change of the window or of a clock leads to more than one entry for each step.
    private const int EntriesMax = 80;

    // No window is longer than a day, so a later end comes from a wrong clock.
    private const long FutureMaxMilliseconds = 2 * TimeSpan.MillisecondsPerDay;

    /// <summary>A record without permits.</summary>
    public static PermitRecord Empty { get; } = new() { Format = CurrentFormat, Permits = [] };

    /// <summary>The format.</summary>
    public required int Format { get; init; }

    /// <summary>The beginning of the partition's name, for people.</summary>
    public string? Partition { get; init; }

    /// <summary>The number of the partition's place, which version 0.4 needs.</summary>
    public int? Place { get; init; }

    /// <summary>A random text, by which a client recognizes its write after a lost answer.</summary>
    public string? Write { get; init; }

    /// <summary>Pairs of an end and a number of permits, in the order of their ends.</summary>
    public required long[][] Permits { get; init; }

    /// <summary>Reads a key. A missing or invalid record is empty.</summary>
    public static PermitRecord Read(EtcdKeyValue? key) =>
        RecordReader.Read(key, QuotaJson.Default.PermitRecord, FindMistake) ?? Empty;

    /// <summary>Reads a value of the key-value store. An invalid record is empty.</summary>
    public static PermitRecord Parse(ReadOnlySpan<byte> value) =>
        RecordReader.Parse(value, QuotaJson.Default.PermitRecord, FindMistake).Record ?? Empty;

    /// <summary>Returns when the last permit ends; 0 if none counts anymore.</summary>
    public long FindEnd(long now) => EntriesAt(now).Select(entry => entry[0]).DefaultIfEmpty().Max();

    /// <summary>Returns the number of permits that still count.</summary>
    public long CountAt(long now) => EntriesAt(now).Sum(entry => entry[1]);

    /// <summary>Returns when so many permits have ended; null if there are fewer.</summary>
    public long? FindEndOf(long count, long now)
    {
        foreach (var entry in EntriesAt(now))
        {
            count -= entry[1];
            if (count <= 0)
            {
                return entry[0];
            }
        }

        return null;
    }

    /// <summary>Returns the record with more permits, and without those that have ended.</summary>
    public PermitRecord Add(long count, long end, long now)
    {
        List<long[]> entries =
        [
            .. EntriesAt(now).Append([end, count]).GroupBy(entry => entry[0], entry => entry[1])
                .OrderBy(same => same.Key).Select(same => new[] { same.Key, same.Sum() }),
        ];
        if (entries.Count > EntriesMax)
        {
            entries[1][1] += entries[0][1];
            entries.RemoveAt(0);
        }

        return this with { Permits = [.. entries] };
    }

    /// <summary>Returns the record without some permits that have this end, as far as it still has them.</summary>
    public PermitRecord Remove(long count, long end) => this with
    {
        Permits =
        [
            .. Permits.Select(entry => entry[0] == end ? [end, entry[1] - count] : entry).Where(entry => entry[1] > 0),
        ],
    };

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, QuotaJson.Default.PermitRecord);

    private static string? FindMistake(PermitRecord record) =>
        record.Format == CurrentFormat && record.Permits.Length <= EntriesMax
        && Array.TrueForAll(record.Permits, entry => entry is [> 0, > 0 and <= int.MaxValue])
            ? null
            : "its format or a number is out of range";

    private IEnumerable<long[]> EntriesAt(long now) =>
        Permits.Where(entry => entry[0] > now && entry[0] <= now + FutureMaxMilliseconds);
}
