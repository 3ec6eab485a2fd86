using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Orders;

/// <summary>
/// What a database has decided about one wait of one ID. The signal of a transaction and the timeout compete for this
/// row of the inbox, so a signal that has committed in time wins, even while the cluster is unavailable.
/// </summary>
/// <remarks>An ID can have one saga after another. The row therefore also tells which of them a signal means.</remarks>
internal sealed record WaitRow
{
    // A signal waits this long for its saga.
    private static readonly TimeSpan _signalTime = TimeSpan.FromDays(1);

    /// <summary>The UUID of the last start that this database knows.</summary>
    public string? Start { get; init; }

    /// <summary>The last signal that has committed; null if the wait was closed without one.</summary>
    public SagaSignal? Signal { get; init; }

    /// <summary>When the signal or the timeout has won; null if a start has followed.</summary>
    public DateTimeOffset? DecidedAt { get; init; }

    /// <summary>Whether the saga has no tenant, so that the signals of all tenants compete for this row.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsShared { get; init; }

    /// <summary>Whether the saga has continued after the timeout, so that no further start can replace it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasContinued { get; init; }

    /// <summary>Reads a row. One that is absent or wrong has decided nothing.</summary>
    public static WaitRow Parse(string? text) => text is null
        ? new WaitRow()
        : RecordReader.Parse(Encoding.UTF8.GetBytes(text), SagaJson.Readable.WaitRow).Record ?? new WaitRow();

    /// <summary>Returns the JSON.</summary>
    public string Write() => JsonSerializer.Serialize(this, SagaJson.Readable.WaitRow);

    /// <summary>Returns the row after a start. That can be a duplicate, so a signal still beats the timeout.</summary>
    public WaitRow AfterStart(string uuid, bool isShared) =>
        this with { Start = uuid, DecidedAt = HasContinued ? DecidedAt : null, IsShared = isShared };

    /// <summary>Returns the row for a start that replaces an undone saga, whose signal does not count for it.</summary>
    public WaitRow AfterReplacement(string uuid) =>
        string.Equals(Signal?.Uuid, uuid, StringComparison.Ordinal)
            ? this
            : new WaitRow { Start = uuid, IsShared = IsShared };

    /// <summary>Decides about a signal. A decision lasts as long as the cluster remembers its ID.</summary>
    public (WaitRow Next, SignalOutcome Outcome) AfterSignal(SagaSignal signal, TimeSpan keepResults)
    {
        if (DecidedAt is not { } decided || signal.At - decided > keepResults)
        {
            var accepted = signal with { Uuid = Start ?? string.Empty };
            return (this with { Signal = accepted, DecidedAt = signal.At, HasContinued = false },
                SignalOutcome.Accepted);
        }

        if (Signal is null)
        {
            return (this, SignalOutcome.TooLate);
        }

        return (this, Signal.AgreesWith(signal) ? SignalOutcome.Accepted : SignalOutcome.Conflict);
    }

    /// <summary>Returns the signal if it is for this saga, and not for an earlier one with its ID.</summary>
    public SagaSignal? FindSignalFor(SagaRecord saga, TimeSpan keepResults)
    {
        if (Signal is not { } signal || saga.HasReplaced(signal.Uuid))
        {
            return null;
        }

        var earliest = saga.At - (keepResults < _signalTime ? keepResults : _signalTime);
        return saga.HasStart(signal.Uuid) || signal.At >= earliest ? signal : null;
    }

    /// <summary>Returns the row without a signal, which refuses later ones.</summary>
    public WaitRow Close(SagaRecord saga, bool continues, DateTimeOffset now) => this with
    {
        Signal = null,
        DecidedAt = now,
        HasContinued = continues,
        IsShared = TenantIds.OwnerOf(saga.Tenant) is null,
    };
}
