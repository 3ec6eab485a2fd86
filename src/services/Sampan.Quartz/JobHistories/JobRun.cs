using System.Text.Json.Serialization;
using Quartz;
using Sampan.JobStorage;

namespace Sampan.JobHistories;

/// <summary>A run of a job that has ended.</summary>
internal sealed record JobRun
{
    /// <summary>The outcome of a run whose instance has failed. The others are those of Quartz.</summary>
    public const string Lost = "lost";

    private const int TextLengthMax = 300, TraceLengthMax = 16 * 1024;

    /// <summary>The ID of the firing.</summary>
    public required string Id { get; init; }

    /// <summary>The group of the job.</summary>
    public required string Group { get; init; }

    /// <summary>The name of the job.</summary>
    public required string Name { get; init; }

    /// <summary>Group and name of the trigger.</summary>
    public required string Trigger { get; init; }

    /// <summary>The tenant for which it ran, in its stored form.</summary>
    public string? Tenant { get; init; }

    /// <summary>The instance ID of the scheduler that ran it.</summary>
    public required string Instance { get; init; }

    /// <summary>When it started.</summary>
    public required DateTimeOffset Started { get; init; }

    /// <summary>How long it ran; null if it was lost.</summary>
    public long? Milliseconds { get; init; }

    /// <summary>How it ended, such as <c>succeeded</c> or <c>failed</c>.</summary>
    public required string Outcome { get; init; }

    /// <summary>The type and the message of its innermost exception, or why it was lost.</summary>
    public string? Error { get; init; }

    /// <summary>Its exception, with all inner exceptions and their stack traces.</summary>
    public string? Trace { get; init; }

    /// <summary>What a repetition needs; null if the run has succeeded, or if the scheduler repeats it.</summary>
    public RunInput? Input { get; init; }

    /// <summary>The administrator who has repeated it.</summary>
    public string? RepeatedBy { get; init; }

    /// <summary>Whether it has failed or is lost, and no administrator has repeated it.</summary>
    [JsonIgnore]
    public bool NeedsAttention => Error is not null && RepeatedBy is null;

    /// <summary>Group and name of the job.</summary>
    [JsonIgnore]
    public string Job => $"{Group}.{Name}";

    /// <summary>Whether it has succeeded.</summary>
    [JsonIgnore]
    public bool HasSucceeded => Outcome is "succeeded";

    /// <summary>Describes a run whose instance has failed.</summary>
    public static JobRun OfLost(StoredFiring firing) => new()
    {
        Id = firing.Id,
        Group = Cut(firing.JobKey.Group),
        Name = Cut(firing.JobKey.Name),
        Trigger = Cut($"{firing.TriggerKey}"),
        Tenant = firing.Tenant?.ToString(),
        Instance = Cut(firing.Instance),
        Started = firing.Fired,
        Outcome = Lost,
        Error = "The instance stopped or lost its connection during the run.",
    };

    /// <summary>Describes a run that has just ended.</summary>
    public static JobRun Of(StoredFiring firing, ExecutionOutcome outcome, Exception? error, DateTimeOffset now) =>
        OfLost(firing) with
        {
            Milliseconds = Math.Max(0, (long)(now - firing.Fired).TotalMilliseconds),
            Outcome = $"{outcome}".ToLowerInvariant(),
            Error = error?.GetBaseException() is { } cause ? Cut($"{cause.GetType().Name}: {cause.Message}") : null,
            Trace = error is null ? null : PlainText.Lines($"{Unwrap(error)}", TraceLengthMax, TraceLengthMax),
        };

    // Quartz wraps the exception of a job in two of its own, which say nothing. A job can also throw the outer one.
    private static Exception Unwrap(Exception error) =>
        error.InnerException is JobExecutionProcessException { InnerException: { } thrown } ? thrown : error;

    private static string Cut(string text) => PlainText.Line(text, TextLengthMax, bytesMax: TextLengthMax);
}
