using System.Globalization;
using System.Text;
using Sampan.Base;

namespace Sampan.Placement.Rules;

/// <summary>The keys in which messages wait between their write and their topic. They stay in one region.</summary>
internal static class OutboxKeys
{
    /// <summary>The beginning of all of them.</summary>
    public const string Prefix = "sampan-outbox/";

    private const int Digits = 19;

    /// <summary>All of them.</summary>
    public static KeyRange All { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix));

    /// <summary>The key of each operation that sends a message. It follows all rows, and has no value.</summary>
    public static ReadOnlyMemory<byte> Next { get; } = Encoding.UTF8.GetBytes(Prefix + "next");

    /// <summary>Whether a key is one of them.</summary>
    public static bool Contains(ReadOnlySpan<byte> key) => key.StartsWith(All.Start.Span);

    /// <summary>Returns the key of the row with a position.</summary>
    public static byte[] Of(ulong position) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{position:D19}"));

    /// <summary>Returns the position in one of these keys; null if it is not the key of a row.</summary>
    public static long? PositionOf(ReadOnlySpan<byte> key) => key.Length == Prefix.Length + Digits
        && long.TryParse(key[Prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            ? position
            : null;
}
