using System.Globalization;
using System.Text;
using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Operating;

/// <summary>A result of a <see cref="MessageSearch"/>. Any client can have written its texts.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Message">The message, with a shortened key and value; for a damaged batch, its last offset.</param>
/// <param name="Damage">Why the batch cannot be read, or null.</param>
internal readonly record struct FoundMessage(string Topic, int Partition, BatchMessage Message, string? Damage = null)
{
    private const int IdLengthMax = 200;

    /// <summary>The size of the whole key.</summary>
    public int KeyBytes { get; } = Message.Key?.Length ?? 0;

    /// <summary>The size of the whole value.</summary>
    public int ValueBytes { get; } = Message.Value?.Length ?? 0;

    /// <summary>The ID that a handler of <c>Sampan.Messages</c> logs: that of the sender, or the position.</summary>
    public string Id =>
        Message.FindText("sampan-id") is { Length: > 0 and <= IdLengthMax } id && !id.Any(char.IsControl)
            ? id
            : string.Create(CultureInfo.InvariantCulture, $"{Topic}/{Partition}/{Message.Offset}/{Message.Timestamp}");

    /// <summary>The timestamp; null if it is not a date.</summary>
    public DateTimeOffset? Time =>
        Message.Timestamp >= 0 && Message.Timestamp <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(Message.Timestamp)
            : null;

    /// <summary>Describes the message in lines, whose texts the caller cleans and cuts to a length.</summary>
    public string Describe(Func<string, int, string> clean)
    {
        const int HeadersMax = 20, NameLengthMax = 200, LengthMax = 2000;
        var culture = CultureInfo.InvariantCulture;
        string[] lines = Damage is not null ? [$"partition {Partition}, up to offset {Message.Offset}: {Damage}"] :
        [
            $"partition {Partition}, offset {Message.Offset}, {Time?.ToString("u", culture) ?? "no time"}",
            $"  id: {clean(Id, LengthMax)}",
            $"  key: {TextOf(Message.Key, NameLengthMax)}",
            $"  value: {TextOf(Message.Value, LengthMax)}",

            // The error of a dead letter is its last header.
            .. Message.GetHeaders().TakeLast(HeadersMax)
                .Select(one => $"  header {TextOf(one.Name, NameLengthMax)}: {TextOf(one.Value, LengthMax)}"),
        ];
        return string.Join('\n', lines);

        // A value can have many megabytes, and a character has at most four bytes.
        string TextOf(ReadOnlyMemory<byte>? bytes, int lengthMax) => bytes is { } text
            ? clean(Encoding.UTF8.GetString(text.Span[..Math.Min(text.Length, 4 * (lengthMax + 1))]), lengthMax)
            : "(none)";
    }
}
