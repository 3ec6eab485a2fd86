using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>Reads and writes the JSON of sagas in the cluster.</summary>
[JsonSerializable(typeof(SagaRecord))]
[JsonSerializable(typeof(Earlier.EarlierResult))]
[JsonSerializable(typeof(SagaRequest))]
[JsonSerializable(typeof(SagaSignal))]
[JsonSerializable(typeof(Orders.SagaOrder))]
[JsonSerializable(typeof(Orders.WaitRow))]
[JsonSerializable(typeof(JsonElement))]
internal sealed partial class SagaJson : JsonSerializerContext
{
    /// <summary>The format of the records in the key-value store, and the newest one that this version reads.</summary>
    public const int Format = 4;

    /// <summary>The size of the input and all results of a saga together.</summary>
    public const int ValuesBytesMax = 64 * 1024;

    /// <summary>The nesting of a result. Inside a record, it must stay below the serializer's limit of 64.</summary>
    public const int ResultDepthMax = 32;

    /// <summary>How long a saga can wait in total.</summary>
    public static TimeSpan WaitMax { get; } = System.TimeSpan.FromDays(18_250);

    /// <summary>Administrators read the values too, so letters are not escaped.</summary>
    public static SagaJson Readable { get; } = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    /// <summary>Returns why a record is not a saga; null if it is one.</summary>
    public static string? FindDamage(SagaRecord record) => record switch
    {
        { Uuid.Length: 0 } => "it has no UUID",
        { HasEnded: true } => null,
        _ when record.Position < 0 || record.Position >= record.Steps.Count => "it has no step at its position",
        _ when record.Steps.Any(step => step.Name.Length == 0) => "one of its steps has no name",
        _ when record.Steps.Any(HasWrongWait) => "one of its steps has a wrong wait",
        { State: Sampan.SagaState.Undoing, Step.Undo: false } => "it undoes a step that has no undo",
        _ when (record.Since ?? record.At).Year > 9000 || record.Due?.Year > 9000 => "one of its times is wrong",
        _ => null,
    };

    /// <summary>Returns why a saga has no space for a further value; null if it has.</summary>
    public static string? FindExcess(SagaRecord record, JsonElement result)
    {
        var size = SizeOf(record) + SizeOf(result);
        return size > ValuesBytesMax
            ? $"the input and the results have {size:N0} bytes as JSON; together they can have {ValuesBytesMax:N0}"
            : null;
    }

    /// <summary>
    /// Returns the bytes of the input, the items of the steps, the results and the values of signals.
    /// </summary>
    public static int SizeOf(SagaRecord record) => SizeOf(record.Input)
        + (record.Results?.Values.Sum(result => SizeOf(result)) ?? 0)
        + (record.Signals?.Values.Sum(signal => SizeOf(signal.Value)) ?? 0)
        + record.Steps.Sum(step => SizeOf(step.Item));

    private static bool HasWrongWait(SagaStepRecord step) =>
        step.Wait is { } wait && (wait.Ticks < 0 || wait > WaitMax || !step.Check);

    private static int SizeOf(JsonElement? value) =>
        value is { } known ? JsonMarshal.GetRawUtf8Value(known).Length : 0;
}
