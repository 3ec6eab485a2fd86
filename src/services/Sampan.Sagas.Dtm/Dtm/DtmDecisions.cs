using System.Runtime.InteropServices;
using System.Text.Json;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Dtm;

/// <summary>What the sender of a message has decided. It is the signal for the first step.</summary>
internal static class DtmDecisions
{
    /// <summary>How long a message can be delayed.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromDays(30);

    /// <summary>Returns the decision about a message; null if there is none.</summary>
    public static DtmDecision? Find(SagaRecord? record) =>
        record?.Signals?.GetValueOrDefault(DtmCalls.Prepared)?.Value is { } value
            ? RecordReader.Parse(JsonMarshal.GetRawUtf8Value(value), DtmJson.Named.DtmDecision).Record
            : null;

    /// <summary>Adds a decision unless there is one, or the message is over. Returns the one that holds.</summary>
    public static (SagaRecord? Next, DtmDecision? Decision) Decide(
        SagaRecord? record, DtmDecision decision, DateTimeOffset now)
    {
        if (record is not { HasEnded: false } || Find(record) is not null)
        {
            return (null, Find(record));
        }

        var value = JsonSerializer.SerializeToElement(decision, DtmJson.Named.DtmDecision);
        var signal = new SagaSignal { Uuid = record.Uuid, At = now, Value = value };
        return (ChangeRules.Wake(record.With(DtmCalls.Prepared, signal), now), decision);
    }
}
