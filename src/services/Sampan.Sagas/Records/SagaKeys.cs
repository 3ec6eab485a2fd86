using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Sampan.Records;

/// <summary>The keys of the sagas with one name, in the key-value store.</summary>
/// <remarks>
/// A record and its entry share a bucket, so that they are usually in one region.
/// </remarks>
internal sealed class SagaKeys(string root, string name)
{
    /// <summary>What the names of sagas and steps may contain, for messages.</summary>
    public const string NameRule =
        "a name has only letters, digits, hyphens and underscores, and at most 50 characters";

    /// <summary>What an ID may contain, for messages.</summary>
    public const string IdRule = "an ID has 1 to 200 characters, without slashes and control characters";

    /// <summary>The number of buckets. It is part of the stored format.</summary>
    public const int BucketCount = 256;

    /// <summary>The time in the index of a saga that waits for an operator.</summary>
    public const long Never = 0xFFFF_FFFF_FFFF;

    private const int NameLengthMax = 50;
    private const int IdLengthMax = 200;
    private const int TimeDigits = 12;

    private static readonly string[] _buckets =
        [.. Enumerable.Range(0, BucketCount).Select(bucket => bucket.ToString("x2", CultureInfo.InvariantCulture))];

    /// <summary>The beginning of all keys of the application.</summary>
    public string Root => root;

    /// <summary>The name.</summary>
    public string Name => name;

    /// <summary>The beginning of all buckets.</summary>
    public string Buckets { get; } = $"{SagasOf(root)}{name}/b/";

    /// <summary>The beginning of the alarms, which are followed by <c>ALARM/ID</c>.</summary>
    public string Alarms { get; } = $"{SagasOf(root)}{name}/alarms/";

    /// <summary>The beginning of the running instances.</summary>
    public string Runners { get; } = $"{SagasOf(root)}{name}/runners/";

    /// <summary>Has the last restore for which all sagas are paused. It exists when the migration is over.</summary>
    public string Swept { get; } = $"{SagasOf(root)}{name}/swept";

    /// <summary>The beginning of the keys of all sagas.</summary>
    public static string SagasOf(string root) => $"{root}/sagas/";

    /// <summary>Whether a text can be the name of a saga or a step. It is also part of the names of alarms.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= NameLengthMax
        && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_');

    /// <summary>Whether a text can be an ID.</summary>
    public static bool IsId(string text) => text.Length is > 0 and <= IdLengthMax
        && !text.Any(character => char.IsControl(character) || character == '/');

    /// <summary>Returns the bucket of an ID. The sagas <c>ID</c> and <c>ID@TENANT</c> have the same one.</summary>
    public static int BucketOf(string id)
    {
        var length = id.IndexOf('@', StringComparison.Ordinal) is >= 0 and var end ? end : id.Length;
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(id, 0, length), hash);
        return hash[0];
    }

    /// <summary>Returns a time as the keys have it: in milliseconds since 1970, rounded up.</summary>
    public static long TimeOf(DateTimeOffset? time) => time is { } known
        ? Math.Max(0, known.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds())
        : Never;

    /// <summary>Returns a time as text, whose order is that of the times.</summary>
    public static string TextOf(long time) => time.ToString("x12", CultureInfo.InvariantCulture);

    /// <summary>Reads <c>TIME/ID</c>; null if the text has another form.</summary>
    public static (long Time, string Id)? ParseEntry(ReadOnlySpan<char> text)
    {
        if (text.Length <= TimeDigits + 1 || text[TimeDigits] != '/'
            || !long.TryParse(text[..TimeDigits], NumberStyles.AllowHexSpecifier, provider: null, out var time))
        {
            return null;
        }

        var id = text[(TimeDigits + 1)..].ToString();
        return IsId(id) && text.StartsWith(TextOf(time), StringComparison.Ordinal) ? (time, id) : null;
    }

    /// <summary>Returns the first key after all keys that begin with a prefix, which ends with a slash.</summary>
    public static string EndOf(string prefix) => $"{prefix[..^1]}0";

    /// <summary>The beginning of the records in a bucket.</summary>
    public string RecordsIn(int bucket) => $"{Buckets}{_buckets[bucket]}/id/";

    /// <summary>The beginning of the index of a bucket, which is followed by <c>TIME/ID</c>.</summary>
    public string IndexIn(int bucket) => $"{Buckets}{_buckets[bucket]}/due/";

    /// <summary>The beginning of the finished sagas of a bucket, which is followed by <c>TIME/ID</c>.</summary>
    public string EndedIn(int bucket) => $"{Buckets}{_buckets[bucket]}/end/";

    /// <summary>The key of a record.</summary>
    public string RecordOf(string id) => $"{Buckets}{_buckets[BucketOf(id)]}/id/{id}";

    /// <summary>The entry of a saga in the index, or in the list of finished sagas; null for no saga.</summary>
    public string? EntryOf(string id, SagaRecord? record) => record switch
    {
        null => null,
        { HasEnded: true } => $"{EndedIn(BucketOf(id))}{TextOf(TimeOf(record.EndedAt))}/{id}",
        _ => $"{IndexIn(BucketOf(id))}{TextOf(TimeOf(record.Due))}/{id}",
    };

    /// <summary>Returns the bucket of a key, and what follows it; null for any other key.</summary>
    public (int Bucket, string Tail)? Split(string key)
    {
        var start = Buckets.Length;
        return key.Length > start + 3 && key.StartsWith(Buckets, StringComparison.Ordinal) && key[start + 2] == '/'
            && int.TryParse(key.AsSpan(start, 2), NumberStyles.AllowHexSpecifier, provider: null, out var bucket)
            ? (bucket, key[(start + 3)..])
            : null;
    }
}
