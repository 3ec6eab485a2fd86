using System.Text.Json;
using System.Text.Json.Nodes;
using Quartz;

namespace Sampan.JobStorage;

/// <summary>
/// When a trigger fires, as <c>AddQuartz</c> has declared it. The trigger itself cannot tell, because it changes its
/// start and its count when it misfires.
/// </summary>
/// <param name="Schedule">The type of the trigger and the fields of that type, as JSON.</param>
/// <param name="Start">The declared start.</param>
/// <param name="End">The declared end.</param>
/// <param name="At">When the application declared it; null if that is unknown.</param>
internal sealed record TriggerDeclaration(
    string Schedule, DateTimeOffset Start, DateTimeOffset? End, DateTimeOffset? At)
{
    /// <summary>
    /// How much two starts of an application may differ in a time that they compute from the clock. Applications round
    /// such times, and read the clock a little before or after their scheduler is created.
    /// </summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    // An application can read the clock when it starts, and migrate its database before it creates the scheduler.
    private static readonly TimeSpan _startTime = TimeSpan.FromMinutes(10);

    /// <summary>The fields of Quartz's JSON that say how far a trigger has come.</summary>
    public static IReadOnlyList<string> Progress { get; } =
        ["StartTimeUtc", "EndTimeUtc", "NextFireTimeUtc", "PreviousFireTimeUtc", "TimesTriggered", "RetryAttempt"];

    // These fields of all triggers can change while the schedule continues.
    private static IEnumerable<string> Attributes =>
    [
        "Key", "JobKey", "Description", "CalendarName", "JobDataMap", "MisfireInstruction", "MisfireThreshold",
        "Priority", "ExecutionGroup", "RetryPolicy", "OverlapPolicy", "PreferredNode", "PreferredNodeAuto",
        "ContinuesAfterTriggerName", "ContinuesAfterTriggerGroup", "ContinuationCondition",
    ];

    /// <summary>Returns the declaration of a trigger that has not fired.</summary>
    public static TriggerDeclaration Of(ITrigger trigger, DateTimeOffset? at, QuartzJson json)
    {
        var fields = json.FieldsOf(trigger);
        foreach (var name in Progress.Concat(Attributes))
        {
            fields.Remove(name);
        }

        return new TriggerDeclaration(fields.ToJsonString(), trigger.StartTimeUtc, trigger.EndTimeUtc, at);
    }

    /// <summary>Reads a stored declaration.</summary>
    public static TriggerDeclaration Read(JsonElement stored) => new(
        stored.GetProperty("schedule").GetRawText(),
        stored.GetProperty("start").GetDateTimeOffset(),
        stored.Time("end"),
        stored.Time("at"));

    /// <summary>Writes the declaration as an object.</summary>
    public void Write(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WritePropertyName("schedule");
        writer.WriteRawValue(Schedule);
        writer.WriteString("start", Start);
        writer.MaybeWrite("end", End);
        writer.MaybeWrite("at", At);
        writer.WriteEndObject();
    }

    /// <summary>Whether the declarations differ at most in their start and end.</summary>
    public bool HasScheduleOf(TriggerDeclaration other) =>
        JsonNode.DeepEquals(JsonNode.Parse(Schedule), JsonNode.Parse(other.Schedule));

    /// <summary>Whether this declaration asks for the same times as an earlier one.</summary>
    /// <param name="earlier">The declaration of the stored trigger.</param>
    /// <param name="isEndless">
    /// Whether the trigger repeats without a count. Otherwise, a start that depends on the clock asks for new runs.
    /// </param>
    /// <param name="now">The time.</param>
    public bool Repeats(TriggerDeclaration earlier, bool isEndless, DateTimeOffset now)
    {
        if (!HasScheduleOf(earlier))
        {
            return false;
        }

        if (!isEndless)
        {
            return Start == earlier.Start && End == earlier.End;
        }

        // Quartz moves the past start of a simple trigger to the present, so such a start matches any past one.
        var startsNow = Start >= At - _startTime && Start <= now + Tolerance;
        var isUnderWay = startsNow && earlier.Start <= now + Tolerance;
        var hasSameStart = isUnderWay || IsSame(Start, earlier.Start, earlier.At);
        return hasSameStart && IsSame(End, earlier.End, earlier.At);
    }

    // Two times are the same if they are equal, or equally far from their declarations.
    private bool IsSame(DateTimeOffset? time, DateTimeOffset? earlier, DateTimeOffset? earlierAt) =>
        time == earlier || (time - At - (earlier - earlierAt))?.Duration() <= Tolerance;
}
