using System.Text.Json;
using Quartz;

namespace Sampan.JobStorage;

/// <summary>A job: the type that runs, and its data.</summary>
internal sealed class StoredJob : OwnedDocument
{
    /// <summary>Reads the fields of a stored job.</summary>
    public StoredJob(string path, ReadOnlyMemory<byte> value, JobKey key)
        : base(path, value)
    {
        using var document = JsonDocument.Parse(value);
        var root = document.RootElement;
        Key = key;
        TypeName = root.GetProperty("type").GetString() ?? string.Empty;
        Description = root.Text("description");
        IsDurable = root.Flag("durable");
        IsExclusive = root.Flag("exclusive");
        PersistsData = root.Flag("persistData");
        RequestsRecovery = root.Flag("recovery");
        Tenant = TenantStamps.Read(root, "data");
    }

    /// <inheritdoc/>
    public override string StoredName => Key.Name;

    /// <summary>The name of the job.</summary>
    public JobKey Key { get; }

    /// <summary>The type that runs, with its assembly.</summary>
    public string TypeName { get; }

    /// <summary>What the program says about the job.</summary>
    public string? Description { get; }

    /// <summary>Whether it stays when it has no trigger.</summary>
    public bool IsDurable { get; }

    /// <summary>Whether it may not run twice at the same time.</summary>
    public bool IsExclusive { get; }

    /// <summary>Whether its data is stored again after each run.</summary>
    public bool PersistsData { get; }

    /// <summary>Whether it starts again if its node has failed.</summary>
    public bool RequestsRecovery { get; }

    /// <summary>Creates the document of a job.</summary>
    public static StoredJob Create(string path, IJobDetail job, QuartzJson json) => new(
        path,
        Write(writer =>
        {
            writer.WriteString("type", job.JobType.FullName);
            writer.MaybeWrite("description", job.Description);
            writer.MaybeWrite("durable", job.Durable);
            writer.MaybeWrite("exclusive", job.ConcurrentExecutionDisallowed);
            writer.MaybeWrite("persistData", job.PersistJobDataAfterExecution);
            writer.MaybeWrite("recovery", job.RequestsRecovery);
            writer.WritePropertyName("data");
            writer.WriteRawValue(WriteData(job.Key, job.JobDataMap, json));
        }),
        job.Key);

    /// <summary>The same job with other data.</summary>
    public StoredJob With(JobDataMap data, QuartzJson json) => new(
        Path,
        Write(writer =>
        {
            using var document = JsonDocument.Parse(Value);
            foreach (var field in document.RootElement.EnumerateObject().Where(field => !field.NameEquals("data")))
            {
                field.WriteTo(writer);
            }

            writer.WritePropertyName("data");
            writer.WriteRawValue(WriteData(Key, data, json));
        }),
        Key);

    /// <summary>The same job, with the values of another one in addition or instead.</summary>
    public StoredJob WithDataOf(StoredJob other, QuartzJson json)
    {
        var data = OpenData(json);
        try
        {
            other.OpenData(json).ToList().ForEach(entry => data[entry.Key] = entry.Value);
        }
        catch (JobPersistenceException)
        {
            // Replacing the job is how data is repaired that this version cannot read.
        }

        return With(data, json);
    }

    /// <summary>Whether these values differ from the stored ones.</summary>
    public bool HasOtherData(JobDataMap data, QuartzJson json) =>
        !WriteData(Key, data, json).AsSpan().SequenceEqual(WriteData(Key, OpenData(json), json));

    /// <summary>A new object of Quartz with the stored state.</summary>
    public IJobDetail Open(QuartzJson json) => JobBuilder.Create().WithIdentity(Key)
        .OfType(json.FindType(TypeName) ?? new JobType(TypeName)).WithDescription(Description)
        .StoreDurably(IsDurable).RequestRecovery(RequestsRecovery).DisallowConcurrentExecution(IsExclusive)
        .PersistJobDataAfterExecution(PersistsData).UsingJobData(OpenData(json)).Build();

    /// <summary>Opens the job, or says why this version of the program cannot run it.</summary>
    public IJobDetail? TryOpen(QuartzJson json, out string? problem)
    {
        try
        {
            var job = Open(json);
            problem = job.JobType.TryResolve(out _) ? null : $"the type {TypeName} of its job does not exist";
            return problem is null ? job : null;
        }
        catch (JobPersistenceException exception)
        {
            problem = $"the data of its job: {exception.Message}";
            return null;
        }
    }

    /// <summary>The data of the job. Its type need not exist.</summary>
    public JobDataMap OpenData(QuartzJson json)
    {
        using var document = JsonDocument.Parse(Value);
        return json.ReadData(document.RootElement.Raw("data"));
    }

    private static byte[] WriteData(JobKey job, JobDataMap data, QuartzJson json) =>
        json.Write(data, $"The data of the job {job}");
}
