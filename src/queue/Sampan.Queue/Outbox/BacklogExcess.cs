using System.Text;
using Sampan.Base;

namespace Sampan.Queue.Outbox;

/// <summary>The limits of <see cref="BacklogLimits"/> that are exceeded.</summary>
/// <param name="IsRelayBehind">Whether members delay all messages.</param>
/// <param name="FullTopics">The topics whose messages they refuse.</param>
internal readonly record struct BacklogExcess(bool IsRelayBehind, string[] FullTopics)
{
    /// <summary>No limit is exceeded.</summary>
    public static BacklogExcess None => new(IsRelayBehind: false, []);

    /// <summary>Whether no limit is exceeded.</summary>
    public bool IsNone => !IsRelayBehind && FullTopics is [];

    /// <summary>Reads what <see cref="Encode"/> has written.</summary>
    public static BacklogExcess Decode(ByteReader reader) => new(
        reader.Byte() != 0,
        Encoding.UTF8.GetString(reader.Bytes().Span).Split(',', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>Encodes it for the other members. No name of a topic has a comma.</summary>
    public byte[] Encode()
    {
        var names = Encoding.UTF8.GetBytes(string.Join(',', FullTopics));
        var writer = new ByteWriter(1 + sizeof(int) + names.Length);
        writer.Byte(IsRelayBehind ? (byte)1 : (byte)0);
        writer.Bytes(names);
        return writer.Finish();
    }
}
