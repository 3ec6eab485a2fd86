using Microsoft.Extensions.Logging;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>What all sagas with one name share in a process. Any thread.</summary>
internal sealed class SagaContext
{
    private readonly string _instance = $"{System.Environment.MachineName}/{Guid.NewGuid().ToString("N")[..12]}";

    // Guards the fields below.
    private readonly Lock _gate = new();
    private long _claims;
    private string? _restored;

    /// <summary>Creates it.</summary>
    public SagaContext(string name, SagaEnvironment environment, ISagaCalls calls, TimeSpan keepResults, ILogger logger)
    {
        Environment = environment;
        Calls = calls;
        Logger = logger;
        Keys = new SagaKeys(environment.Root, name);
        Clock = new ClusterClock(environment.Time);
        Schedule = new DueBuckets(new Connections.Signal(environment.Time));
        Store = new SagaStore(Keys, environment.Storage, environment.Warnings)
        {
            Keep = keepResults,
            OnWritten = NoteWrite,
        };
    }

    /// <summary>How long one call can take, unless the application or the saga has another limit.</summary>
    public static TimeSpan DefaultCallLimit { get; } = TimeSpan.FromSeconds(30);

    /// <summary>What all sagas of the process share.</summary>
    public SagaEnvironment Environment { get; }

    /// <summary>The code of the steps.</summary>
    public ISagaCalls Calls { get; }

    /// <summary>The log.</summary>
    public ILogger Logger { get; }

    /// <summary>The keys.</summary>
    public SagaKeys Keys { get; }

    /// <summary>The records.</summary>
    public SagaStore Store { get; }

    /// <summary>The time of the cluster.</summary>
    public ClusterClock Clock { get; }

    /// <summary>When this instance reads each bucket of the index next.</summary>
    public DueBuckets Schedule { get; }

    /// <summary>The callers that wait for a saga.</summary>
    public SagaWaiters Waiters { get; } = new();

    /// <summary>How long a saga tries to execute its steps, unless it has a limit of its own.</summary>
    public TimeSpan TimeLimit { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>The rows of waits; null if no transaction can send a signal.</summary>
    public ISagaWaits? Waits { get; init; }

    /// <summary>The clock of the process.</summary>
    public TimeProvider Time => Environment.Time;

    /// <summary>The key that shows that this instance is running.</summary>
    public string RunnerKey => Keys.Runners + _instance;

    /// <summary>The last restore that this instance has heard of.</summary>
    public string? Restored
    {
        get
        {
            lock (_gate)
            {
                return _restored;
            }
        }
    }

    /// <summary>Reads the mark of the last restore.</summary>
    public async Task<string?> ReadRestoredAsync(CancellationToken stop)
    {
        var restored = await Environment.Cluster.ReadRestoredAsync(stop).ConfigureAwait(false);
        lock (_gate)
        {
            return _restored = restored;
        }
    }

    /// <summary>Returns a record with a new claim of this instance.</summary>
    public SagaRecord Claim(SagaRecord record, DateTimeOffset now)
    {
        lock (_gate)
        {
            return ClaimRules.Claim(record, $"{_instance}-{++_claims}", now + Environment.ClaimTime);
        }
    }

    /// <summary>Returns why this version of the application cannot run a saga; null if it can.</summary>
    public string? FindObstacle(SagaRecord record) => record.Format > SagaJson.Format
        ? $"its record has the format {record.Format}, which a later release of Sampan writes"
        : Calls.FindObstacle(record);

    /// <summary>Returns what callers see of a record.</summary>
    public SagaResult ResultOf(string id, SagaRecord record) =>
        new(record.Id ?? id, record.ShownState, record.Reason ?? record.Obstacle ?? record.Error)
        {
            WaitingFor = record.WaitingFor,
            Tenant = Tenants.Tenant.Parse(record.Tenant)?.Name,
            Results = SagaResults.Of(record.Results, Calls.Json, record.TimedOut),
        };

    // The watch reports this write too, but later.
    private void NoteWrite(string id, SagaRecord record)
    {
        if (record is { HasEnded: false, Due: not null })
        {
            Schedule.Note(SagaKeys.BucketOf(id), SagaKeys.TimeOf(record.Due));
        }

        Waiters.Wake(id);
    }
}
