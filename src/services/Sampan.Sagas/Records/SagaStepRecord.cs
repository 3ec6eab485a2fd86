using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>A step of a stored saga. Later versions of the program find their code by the name.</summary>
internal sealed record SagaStepRecord
{
    /// <summary>The only step of a saga whose conditions select none. It does nothing.</summary>
    public static SagaStepRecord Empty { get; } = new() { Name = "(none)", Check = true };

    /// <summary>The name, unique in the saga.</summary>
    [JsonRequired]
    public string Name { get; init; } = string.Empty;

    /// <summary>Whether the step can be undone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Undo { get; init; }

    /// <summary>Whether the step changes nothing, so that it needs no undo.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Check { get; init; }

    /// <summary>Whether the step returns a result.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Result { get; init; }

    /// <summary>How long the step waits for its signal; null if the step is a call.</summary>
    public TimeSpan? Wait { get; init; }

    /// <summary>Whether the wait takes no signal, and only lets its time pass.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Delay { get; init; }

    /// <summary>Whether the saga continues after the timeout of the wait.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Continues { get; init; }

    /// <summary>Whether the step waits for a signal.</summary>
    [JsonIgnore]
    public bool TakesSignal => Wait is not null && !Delay;

    /// <summary>Whether this is the last step, which also runs after the other steps were undone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Finally { get; init; }

    /// <summary>Whether this step confirms a reservation, which is never refused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Confirm { get; init; }

    /// <summary>The item that the step gets instead of the saga's input; null outside of a list.</summary>
    public JsonElement? Item { get; init; }

    /// <summary>The name in the application's definition: <c>stock</c> for <c>stock.0.confirm</c>.</summary>
    [JsonIgnore]
    public string DefinedName => Name.Split('.')[0];

    /// <summary>Whether an operator has resolved the step, so that its service has no record of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ByHand { get; init; }

    /// <summary>Members of later versions, which this one keeps.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? More { get; set; }
}
