using System.Text.Json.Nodes;
using Quartz;
using Quartz.Extensibility;
using Quartz.Impl;
using Quartz.Serialization.SystemTextJson;

namespace Sampan.JobStorage;

/// <summary>
/// Quartz's own JSON format of triggers, calendars and job data. Types of the program are registered in the registry,
/// and those of jobs are found by the type loader.
/// </summary>
internal sealed class QuartzJson(SystemTextJsonSerializerRegistry registry, ITypeLoader? types = null)
{
    private readonly SystemTextJsonObjectSerializer _serializer = new(registry);

    /// <summary>The JSON text of a trigger, a calendar or job data.</summary>
    /// <exception cref="JobPersistenceException">The value has a type that JSON cannot represent.</exception>
    public byte[] Write<T>(T value, string description)
        where T : class
    {
        try
        {
            return _serializer.Serialize(value);
        }
        catch (Exception exception) when (exception is NotSupportedException or InvalidOperationException
            or System.Text.Json.JsonException or SchedulerException)
        {
            throw new JobPersistenceException(
                $"{description} cannot be stored as JSON: {exception.Message}", exception);
        }
    }

    /// <summary>The fields of a trigger's JSON.</summary>
    /// <exception cref="JobPersistenceException">The trigger has data that JSON cannot represent.</exception>
    public JsonObject FieldsOf(ITrigger trigger) =>
        JsonNode.Parse(Write(trigger, $"The trigger {trigger.Key}"))?.AsObject() ?? [];

    /// <summary>A new trigger with the stored state.</summary>
    /// <exception cref="JobPersistenceException">This version of the program cannot read it.</exception>
    public IOperableTrigger ReadTrigger(byte[] json) => Read<ITrigger>(json) as IOperableTrigger
        ?? throw new JobPersistenceException("the stored trigger is not one that a scheduler can use");

    /// <summary>A new calendar with the stored state.</summary>
    /// <exception cref="JobPersistenceException">This version of the program cannot read it.</exception>
    public ICalendar ReadCalendar(byte[] json) => Read<ICalendar>(json)
        ?? throw new JobPersistenceException("the stored calendar is empty");

    /// <summary>New job data with the stored values.</summary>
    /// <exception cref="JobPersistenceException">This version of the program cannot read it.</exception>
    public JobDataMap ReadData(byte[] json) => Read<JobDataMap>(json) ?? new JobDataMap();

    /// <summary>
    /// The type of a job; null if this version of the program does not have it. A loader may know only the types that
    /// were renamed, so the name itself is tried too.
    /// </summary>
    public JobType? FindType(string name)
    {
        try
        {
            if (types?.LoadType(name) is { } type && type.IsAssignableTo(typeof(IJob)))
            {
                return new JobType(type);
            }
        }
        catch (TypeLoadException)
        {
            // The loader does not know the name.
        }
        catch (IOException)
        {
            // It cannot load the assembly.
        }

        var named = new JobType(name);
        return named.TryResolve(out _) ? named : null;
    }

    private T? Read<T>(byte[] json)
        where T : class
    {
        try
        {
            return _serializer.Deserialize<T>(json);
        }
        catch (JsonSerializationException exception)
        {
            // Its own message contains the whole value.
            throw new JobPersistenceException(
                $"this version of the program cannot read it: {exception.GetBaseException().Message}", exception);
        }
    }
}
