using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>
/// Tells the next owner of a partition which messages after the committed offset are done: all up to
/// <paramref name="LastOffset"/>, except those of the open keys. Without it, that owner handles them again.
/// </summary>
/// <param name="CommittedBefore">The committed offset when the record was written.</param>
/// <param name="CommittedAfter">The offset that was committed next.</param>
/// <param name="LastOffset">The offset of the last message that was read.</param>
/// <param name="LastHash">The hash of that message.</param>
/// <param name="Keys">The keys that have open messages.</param>
internal sealed record HoldRecord(
    long CommittedBefore, long CommittedAfter, long LastOffset, long LastHash, IReadOnlyList<HoldRecord.OpenKey> Keys)
{
    private const int Format = 1;
    private const int HeaderNumbers = 5, KeyNumbers = 3;

    /// <summary>Returns what identifies the key of a message. A message without a key is alone.</summary>
    public static long KeyOf(ConsumeResult<byte[]?, byte[]?> received) =>
        received.Message.Key is { } key ? Hash(key) : received.Offset.Value;

    /// <summary>Returns what tells a message from another one at its offset, as after a restore.</summary>
    public static long HashOf(ConsumeResult<byte[]?, byte[]?> received) => Hash(Encoding.UTF8.GetBytes(
        FormattableString.Invariant($"{MessageHeaders.IdOf(received)} {received.Message.Timestamp.UnixTimestampMs}")));

    /// <summary>Reads a record; null if the text is damaged, or has another format.</summary>
    public static HoldRecord? Parse(string text)
    {
        List<long> numbers = [];
        foreach (var word in text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            if (!long.TryParse(word, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            {
                return null;
            }

            numbers.Add(number);
        }

        if (numbers is not [Format, var before, var after, var lastOffset, var lastHash, ..]
            || (numbers.Count - HeaderNumbers) % KeyNumbers != 0)
        {
            return null;
        }

        var keys = numbers.Skip(HeaderNumbers).Chunk(KeyNumbers).Select(key => new OpenKey(key[0], key[1], key[2]));
        var record = new HoldRecord(before, after, lastOffset, lastHash, [.. keys]);
        return record.IsValid() ? record : null;
    }

    /// <summary>
    /// Whether the record belongs to the offset that the group has committed. Otherwise, an administrator has reset the
    /// group, or a consumer has continued without the record, and has handled some of the messages again.
    /// </summary>
    public bool AppliesTo(long committed) => committed == CommittedBefore || committed == CommittedAfter;

    /// <summary>Whether this is the last message of the record. The earlier ones are then the same too.</summary>
    public bool EndsWith(ConsumeResult<byte[]?, byte[]?> received) =>
        received.Offset.Value == LastOffset && HashOf(received) == LastHash;

    /// <summary>Returns the text that is stored.</summary>
    public string Write()
    {
        var text = new StringBuilder().Append(
            CultureInfo.InvariantCulture, $"{Format} {CommittedBefore} {CommittedAfter} {LastOffset} {LastHash}\n");
        foreach (var key in Keys)
        {
            text.Append(CultureInfo.InvariantCulture, $"{key.Key} {key.FirstOffset} {key.EndOffset}\n");
        }

        return text.ToString();
    }

    private static long Hash(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return BinaryPrimitives.ReadInt64BigEndian(hash);
    }

    private bool IsValid() => CommittedBefore >= 0 && CommittedAfter >= 0 && LastOffset is >= 0 and < long.MaxValue
        && Keys.All(key => key.FirstOffset >= CommittedAfter && key.FirstOffset <= LastOffset + 1)
        && Keys.All(key => key.EndOffset <= LastOffset + 1)
        && Keys.DistinctBy(key => key.Key).Count() == Keys.Count;

    /// <summary>The messages of a key in the range <c>[FirstOffset, EndOffset)</c> are not done.</summary>
    internal readonly record struct OpenKey(long Key, long FirstOffset, long EndOffset);
}
