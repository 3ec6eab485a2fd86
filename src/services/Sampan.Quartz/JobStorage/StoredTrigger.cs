using System.Globalization;
using System.Text;
using System.Text.Json;
using Quartz;
using Quartz.Extensibility;

namespace Sampan.JobStorage;

/// <summary>
/// A trigger: its status, and the state of Quartz's object. Only what finds the next one is kept as fields, because
/// every node has all triggers in memory.
/// </summary>
internal sealed class StoredTrigger : OwnedDocument
{
    /// <summary>Reads the fields of a stored trigger.</summary>
    public StoredTrigger(string path, ReadOnlyMemory<byte> value)
        : base(path, value)
    {
        using var document = JsonDocument.Parse(value);
        var root = document.RootElement;
        Status = Enum.Parse<TriggerStatus>(root.Text("status") ?? string.Empty, ignoreCase: true);
        Pause = root.TryGetProperty("pause", out var pause) ? StoredPause.Read(pause) : null;
        var trigger = root.GetProperty("trigger");
        var (key, job) = (trigger.GetProperty(nameof(Key)), trigger.GetProperty(nameof(JobKey)));
        Key = new TriggerKey(key.Text("Name") ?? string.Empty, key.Text("Group") ?? string.Empty);
        JobKey = new JobKey(job.Text("Name") ?? string.Empty, job.Text("Group") ?? string.Empty);
        Next = trigger.Time("NextFireTimeUtc");
        Previous = trigger.Time("PreviousFireTimeUtc");
        Hash = HashOf(path);
        Priority = trigger.GetProperty(nameof(Priority)).GetInt32();
        CalendarName = trigger.Text("CalendarName");
        ExecutionGroup = trigger.Text("ExecutionGroup");
        PreferredInstance = trigger.Text("PreferredNode");
        MisfireThreshold = trigger.Text("MisfireThreshold") is { } threshold
            ? TimeSpan.Parse(threshold, CultureInfo.InvariantCulture)
            : null;
        Overlap = trigger.Text("OverlapPolicy") is { } overlap ? Enum.Parse<OverlapPolicy>(overlap) : default;
        StartsAfterEnd = trigger.Flag("MeasureIntervalFromCompletion");
        Tenant = TenantStamps.Read(trigger, "JobDataMap");
        IsTakenOver = root.Flag("takenOver");

        // Version 0.4 also marks a trigger that is taken over.
        IsDeclared = root.Flag("declared") && !IsTakenOver;
        Declaration = root.TryGetProperty("declaration", out var declared) ? TriggerDeclaration.Read(declared) : null;
        if (!Enum.IsDefined(Status) || !Enum.IsDefined(Overlap))
        {
            throw new FormatException("The status or the overlap policy is unknown.");
        }

        // Queries read these fields later. A wrong one would then fail the list of all triggers.
        _ = (trigger.Text("Description"), trigger.Text("TriggerType"), trigger.Text("RetryPolicy"));
        _ = (trigger.Time("StartTimeUtc"), trigger.Time("EndTimeUtc"));
        _ = trigger.TryGetProperty("RetryAttempt", out var attempt) ? attempt.GetInt32() : 0;
    }

    /// <summary>The name of the trigger.</summary>
    public TriggerKey Key { get; }

    /// <inheritdoc/>
    public override string StoredName => Key.Name;

    /// <summary>Whether an instance has declared it in <c>AddQuartz</c>.</summary>
    public bool IsDeclared { get; }

    /// <summary>Whether an instance that does not declare it has scheduled it at run time.</summary>
    public bool IsTakenOver { get; }

    /// <summary>How <c>AddQuartz</c> has declared it; null if other code or an earlier release has stored it.</summary>
    public TriggerDeclaration? Declaration { get; }

    /// <summary>The job that it fires.</summary>
    public JobKey JobKey { get; }

    /// <summary>Whether it can fire.</summary>
    public TriggerStatus Status { get; }

    /// <summary>Why it is paused, if the caller gave a reason.</summary>
    public PauseInfo? Pause { get; }

    /// <summary>When it fires next; null if it does not fire again.</summary>
    public DateTimeOffset? Next { get; }

    /// <summary>When it has fired last.</summary>
    public DateTimeOffset? Previous { get; }

    /// <summary>Of triggers with the same time, the one with the higher priority fires first.</summary>
    public int Priority { get; }

    /// <summary>The calendar that excludes times.</summary>
    public string? CalendarName { get; }

    /// <summary>The group whose running jobs are limited.</summary>
    public string? ExecutionGroup { get; }

    /// <summary>The instance that the program prefers.</summary>
    public string? PreferredInstance { get; }

    /// <summary>A number that depends on the key and is the same in all processes.</summary>
    public ulong Hash { get; }

    /// <summary>How late it may be before its misfire policy applies; null: as late as all others.</summary>
    public TimeSpan? MisfireThreshold { get; }

    /// <summary>What happens if it is due while its job still runs.</summary>
    public OverlapPolicy Overlap { get; }

    /// <summary>Whether its interval begins when its job has ended.</summary>
    public bool StartsAfterEnd { get; }

    /// <summary>Creates the document of a trigger.</summary>
    public static StoredTrigger Create(
        string path, IOperableTrigger trigger, TriggerStatus status, PauseInfo? pause, QuartzJson json) => new(
            path,
            Write(writer =>
            {
                writer.WriteString("status", status.ToString().ToLowerInvariant());
                if (pause is not null)
                {
                    writer.WritePropertyName("pause");
                    StoredPause.Write(writer, pause);
                }

                writer.WritePropertyName("trigger");
                writer.WriteRawValue(json.Write<ITrigger>(trigger, $"The trigger {trigger.Key}"));
            }));

    /// <summary>The same trigger with another status.</summary>
    public StoredTrigger With(TriggerStatus status, PauseInfo? pause = null) => new(
        Path,
        Write(writer =>
        {
            writer.WriteString("status", status.ToString().ToLowerInvariant());
            if (pause is not null)
            {
                writer.WritePropertyName("pause");
                StoredPause.Write(writer, pause);
            }

            writer.WritePropertyName("trigger");
            writer.WriteRawValue(TriggerText());
        }));

    /// <summary>The same trigger with <see cref="IsDeclared"/>, unless it is taken over.</summary>
    public StoredTrigger AsDeclared() =>
        IsDeclared || IsTakenOver ? this : Append(writer => writer.WriteBoolean("declared", true));

    /// <summary>The same trigger with <see cref="IsTakenOver"/>.</summary>
    public StoredTrigger AsTakenOver() => IsTakenOver ? this : Append(writer => writer.WriteBoolean("takenOver", true));

    /// <summary>The same trigger with a <see cref="Declaration"/>, unless it has one.</summary>
    public StoredTrigger DeclaredAs(TriggerDeclaration? declaration)
    {
        if (Declaration is not null || declaration is null)
        {
            return this;
        }

        return Append(writer =>
        {
            writer.WritePropertyName("declaration");
            declaration.Write(writer);
        });
    }

    /// <summary>A new object of Quartz with the stored state.</summary>
    public IOperableTrigger Open(QuartzJson json) => json.ReadTrigger(Encoding.UTF8.GetBytes(TriggerText()));

    /// <summary>
    /// The trigger as the program sees it. One that this version of the program cannot read looks like one that fires
    /// once, at its next time. So a program that starts finds all triggers, which it replaces or keeps.
    /// </summary>
    public IOperableTrigger Show(QuartzJson json)
    {
        try
        {
            return Open(json);
        }
        catch (JobPersistenceException)
        {
            var trigger = (IOperableTrigger)TriggerBuilder.Create().WithIdentity(Key).ForJob(JobKey)
                .WithPriority(Priority).WithCalendarName(CalendarName)
                .StartAt(Next ?? Previous ?? DateTimeOffset.UnixEpoch).Build();
            (trigger.NextFireTimeUtc, trigger.PreviousFireTimeUtc) = (Next, Previous);
            return trigger;
        }
    }

    /// <summary>The data of the trigger. Its type need not exist.</summary>
    public JobDataMap OpenData(QuartzJson json)
    {
        using var document = JsonDocument.Parse(Value);
        return json.ReadData(document.RootElement.GetProperty("trigger").Raw("JobDataMap"));
    }

    private StoredTrigger Append(Action<Utf8JsonWriter> append) => new(
        Path,
        Write(writer =>
        {
            using var document = JsonDocument.Parse(Value);
            foreach (var field in document.RootElement.EnumerateObject())
            {
                field.WriteTo(writer);
            }

            append(writer);
        }));

    private string TriggerText()
    {
        using var document = JsonDocument.Parse(Value);
        return document.RootElement.GetProperty("trigger").GetRawText();
    }

    /// <summary>The FNV-1a hash of a key.</summary>
    public static ulong HashOf(string text) =>
        text.Aggregate(14695981039346656037, (hash, value) => (hash ^ value) * 1099511628211);
}
