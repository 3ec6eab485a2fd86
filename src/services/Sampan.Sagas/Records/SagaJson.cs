using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>Reads and writes the JSON of sagas in the cluster.</summary>
[JsonSerializable(typeof(SagaRecord))]
[JsonSerializable(typeof(EndedSaga))]
[JsonSerializable(typeof(SagaRequest))]
[JsonSerializable(typeof(SagaSignal))]
[JsonSerializable(typeof(Orders.SagaOrder))]
[JsonSerializable(typeof(JsonElement))]
internal sealed partial class SagaJson : JsonSerializerContext
{
    /// <summary>The format of new records, and the newest one that this version reads.</summary>
    public const int Format = 3;

    /// <summary>The size of the input and all results of a saga together.</summary>
    public const int ValuesBytesMax = 64 * 1024;

    /// <summary>The nesting of a result. Inside a record, it must stay below the serializer's limit of 64.</summary>
    public const int ResultDepthMax = 32;

    /// <summary>How long a saga can wait in total. Undos need rows of the inbox, which are kept for 30 days.</summary>
    public static TimeSpan WaitMax { get; } = System.TimeSpan.FromDays(28);

    /// <summary>Administrators read the values too, so letters are not escaped.</summary>
    public static SagaJson Readable { get; } = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    /// <summary>Reads an open saga; null if the value is not one, because any client can write the key.</summary>
    public static SagaRecord? ParseOpen(EtcdKeyValue key) => RecordReader.Read(key, Readable.SagaRecord, record =>
        record.Uuid.Length == 0 ? "it has no UUID"
        : record.State is not (Sampan.SagaState.Running or Sampan.SagaState.Undoing) ? "its state is not an open one"
        : record.Position < 0 || record.Position >= record.Steps.Count ? "it has no step at its position"
        : record.Steps.Any(step => step.Name.Length == 0) ? "one of its steps has no name"
        : record.Steps.Any(step => step.Wait is { } wait && (wait.Ticks < 0 || !step.Check))
            ? "one of its steps has a wrong wait"
        : record.Steps.SkipWhile(step => !step.Finally && (step.Undo || step.Check)).Any(step => step.Wait is not null)
            ? "it waits after a step that has no undo"
        : record.State == Sampan.SagaState.Undoing && !record.Steps[record.Position].Undo
            ? "it undoes a step that has no undo"
        : null);

    /// <summary>Reads a result; null if the value is not one.</summary>
    public static EndedSaga? ParseEnded(EtcdKeyValue key) => RecordReader.Read(key, Readable.EndedSaga, ended =>
        ended.State is Sampan.SagaState.Succeeded or Sampan.SagaState.Undone ? null : "its state is not a final one");

    /// <summary>Reads what an operator requests; null if the value is not a request.</summary>
    public static SagaRequest? ParseRequest(EtcdKeyValue key) => RecordReader.Read(key, Readable.SagaRequest) is { } one
        ? one with { Revision = key.ModRevision }
        : null;

    /// <summary>Reads a signal; null if the value is not a signal for this saga.</summary>
    public static SagaSignal? ParseSignal(EtcdKeyValue? key, SagaRecord saga) => RecordReader.Read(
        key,
        Readable.SagaSignal,
        signal => !string.Equals(signal.Uuid, saga.Uuid, StringComparison.Ordinal) ? "it is for another saga"
            : signal.Refusal?.Length > PlainText.LengthMax || signal.By?.Length > PlainText.NameLengthMax
                ? "its text is too long"
                : null);

    /// <summary>Returns why a saga has no space for a further result; null if it has.</summary>
    public static string? FindExcess(SagaRecord record, JsonElement result)
    {
        var size = SizeOf(record) + SizeOf(result);
        return size > ValuesBytesMax
            ? $"the input and the results have {size:N0} bytes as JSON; together they can have {ValuesBytesMax:N0}"
            : null;
    }

    /// <summary>Returns the bytes of the input, the items of the steps, and the results.</summary>
    public static int SizeOf(SagaRecord record) => SizeOf(record.Input) + (record.Results?.Values.Sum(SizeOf) ?? 0)
        + record.Steps.Sum(step => step.Item is { } item ? SizeOf(item) : 0);

    private static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;
}
