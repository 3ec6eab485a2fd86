using System.Text;
using Sampan.Base;

namespace Sampan.Placement.Rules;

/// <summary>The keys that record which other keys are sequences. They have no values.</summary>
internal static class SequenceKeys
{
    /// <summary>The beginning of all of them. The key of the sequence follows.</summary>
    public const string Prefix = "sampan-sequence/";

    /// <summary>All of them.</summary>
    public static KeyRange All { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix));

    /// <summary>Returns the records of the sequences in a range.</summary>
    public static KeyRange RecordsOf(in KeyRange sequences) => KeyRange.Between(
        RecordOf(sequences.Start.Span), sequences.IsUnbounded ? All.End : RecordOf(sequences.End.Span));

    /// <summary>Returns the record of a sequence.</summary>
    public static ReadOnlyMemory<byte> RecordOf(ReadOnlySpan<byte> sequence) =>
        (byte[])[.. All.Start.Span, .. sequence];

    /// <summary>Returns the sequence of a range that has only its record; null for any other range.</summary>
    public static KeyRange? SequenceOf(in KeyRange keys)
    {
        var isOneKey = !keys.IsUnbounded && keys.End.Span is [.. var key, 0] && key.SequenceEqual(keys.Start.Span);
        return isOneKey && All.Contains(keys.Start.Span) ? KeyRange.Of(keys.Start.Span[Prefix.Length..]) : null;
    }
}
