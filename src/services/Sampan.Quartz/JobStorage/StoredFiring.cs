using System.Globalization;
using System.Text.Json;
using Quartz;
using Sampan.Tenants;

namespace Sampan.JobStorage;

/// <summary>A job that runs. The document is deleted when the job ends.</summary>
internal sealed class StoredFiring : StoredDocument
{
    /// <summary>Reads the fields of a firing.</summary>
    public StoredFiring(string path, ReadOnlyMemory<byte> value, JobKey job)
        : base(path, value)
    {
        using var document = JsonDocument.Parse(value);
        var root = document.RootElement;
        JobKey = job;
        var trigger = root.GetProperty("trigger");
        TriggerKey = new TriggerKey(trigger.Text("name") ?? string.Empty, trigger.Text("group") ?? string.Empty);
        Number = root.GetProperty("number").GetInt64();
        Instance = root.GetProperty("instance").GetString() ?? string.Empty;
        NodeLease = long.Parse(
            root.GetProperty("session").GetString() ?? string.Empty,
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture);
        Fired = root.GetProperty("fired").GetDateTimeOffset();
        Scheduled = root.Time("scheduled");
        ExecutionGroup = root.Text("executionGroup");
        InterruptRequested = root.Time("interrupt");
        Tenant = Tenant.Parse(root.Text("tenant"));
    }

    /// <summary>The tenant for which the job runs.</summary>
    public Tenant? Tenant { get; }

    /// <summary>The running job.</summary>
    public JobKey JobKey { get; }

    /// <summary>The trigger that has started it.</summary>
    public TriggerKey TriggerKey { get; }

    /// <summary>Distinguishes the firings of a node.</summary>
    public long Number { get; }

    /// <summary>The instance that runs the job.</summary>
    public string Instance { get; }

    /// <summary>The session of the instance. If it has ended, the job does not run any more.</summary>
    public long NodeLease { get; }

    /// <summary>When the job has started.</summary>
    public DateTimeOffset Fired { get; }

    /// <summary>When it was due.</summary>
    public DateTimeOffset? Scheduled { get; }

    /// <summary>The group whose running jobs are limited.</summary>
    public string? ExecutionGroup { get; }

    /// <summary>When another instance has asked for the end of the job.</summary>
    public DateTimeOffset? InterruptRequested { get; }

    /// <summary>
    /// The ID that Quartz shows. It begins with the revision that created the key, which is the fencing token.
    /// </summary>
    public string Id => string.Create(CultureInfo.InvariantCulture, $"{CreateRevision}-{Number}");

    /// <summary>Creates the document of a firing.</summary>
    public static StoredFiring Create(
        JobPaths paths, StoredNode node, StoredTrigger trigger, StoredJob job, FiringTimes times) => new(
            paths.OfFiring(
                trigger.JobKey,
                job.IsExclusive
                    ? "only"
                    : string.Create(CultureInfo.InvariantCulture, $"{node.Lease:x}-{times.Number}")),
            Write(writer =>
            {
                writer.WriteStartObject("trigger");
                writer.WriteString("name", trigger.Key.Name);
                writer.WriteString("group", trigger.Key.Group);
                writer.WriteEndObject();
                writer.WriteString("instance", node.Instance);
                writer.WriteString("session", node.Lease.ToString("x", CultureInfo.InvariantCulture));
                writer.WriteNumber("number", times.Number);
                writer.WriteString("fired", times.Fired);
                writer.MaybeWrite("scheduled", times.Scheduled);
                writer.MaybeWrite("executionGroup", trigger.ExecutionGroup);
                writer.MaybeWrite("tenant", (trigger.Tenant ?? job.Tenant)?.ToString());
            }),
            trigger.JobKey);

    /// <summary>The same firing with the request to end the job.</summary>
    public StoredFiring WithInterrupt(DateTimeOffset time) => new(
        Path,
        Write(writer =>
        {
            using var document = JsonDocument.Parse(Value);
            foreach (var field in document.RootElement.EnumerateObject())
            {
                field.WriteTo(writer);
            }

            writer.WriteString("interrupt", time);
        }),
        JobKey);
}
