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

    /// <summary>Returns the sequences of a range that has only records; null for any other range.</summary>
    public static KeyRange? SequencesOf(in KeyRange records)
    {
        if (records.IsEmpty || !All.Contains(records.Start.Span) || EndsAfterAll(records))
        {
            return null;
        }

        var start = records.Start[Prefix.Length..];
        return All.Contains(records.End.Span)
            ? KeyRange.Between(start, records.End[Prefix.Length..])
            : KeyRange.From(start);
    }

    private static bool EndsAfterAll(in KeyRange keys) => keys.IsBeforeEnd(All.End.Span);
}
