using Quartz;
using Quartz.Impl.AdoJobStore;

namespace Sampan.JobStorage;

/// <summary>The keys of one scheduler in the cluster. Names are parts of keys, with a slash as <c>%2F</c>.</summary>
internal sealed class JobPaths(string root, string scheduler)
{
    /// <summary>The kinds of documents: the first part of a key after the prefix.</summary>
    public const string Jobs = "jobs", Triggers = "triggers", Calendars = "calendars", Firings = "firings",
        Nodes = "nodes", PausedTriggers = "paused-trigger-groups", PausedJobs = "paused-job-groups";

    /// <summary>The name that stands for all groups, also later ones, in the key of a pause.</summary>
    public const string AllGroups = AdoConstants.AllGroupsPaused;

    // No escaped name ends like this. Below the scheduler's own prefix, each instance would keep the history in memory.
    private const string HistorySuffix = "%history";

    /// <summary>The name under which the scheduler is stored.</summary>
    public string Scheduler => scheduler;

    /// <summary>The beginning of all keys.</summary>
    public string Prefix { get; } = $"{PrefixOfAll(root)}{Escape(scheduler)}/";

    /// <summary>The beginning of the keys of all schedulers.</summary>
    public static string PrefixOfAll(string root) => $"{root}/jobs/";

    /// <summary>The name of the scheduler to which a key below <see cref="PrefixOfAll"/> belongs.</summary>
    public static string SchedulerOf(string root, string path) =>
        Unescape(path[PrefixOfAll(root).Length..].Split('/')[0]);

    /// <summary>The scheduler whose history has a key below <see cref="PrefixOfAll"/>; null for other keys.</summary>
    public static string? HistoryOf(string root, string path) =>
        path[PrefixOfAll(root).Length..].Split('/')[0] is var part
        && part.EndsWith(HistorySuffix, StringComparison.Ordinal) ? Unescape(part[..^HistorySuffix.Length]) : null;

    /// <summary>The key of a page of the history.</summary>
    public string OfHistory(byte page) => $"{History}{page:x2}";

    /// <summary>The beginning of the keys of all pages of the history.</summary>
    public string History => $"{Prefix[..^1]}{HistorySuffix}/";

    /// <summary>The key that records which name a service has chosen for its default scheduler.</summary>
    public string OfChoice => $"{Prefix[..^1]}{HistorySuffix}/default";

    /// <summary>The key that records a manual start, by the ID of its request.</summary>
    public string OfStart(string actionId) => $"{History}started/{actionId}";

    /// <summary>The key of a job.</summary>
    public string Of(JobKey job) => $"{Prefix}{Jobs}/{Escape(job.Group)}/{Escape(job.Name)}";

    /// <summary>The key of a trigger.</summary>
    public string Of(TriggerKey trigger) => $"{Prefix}{Triggers}/{Escape(trigger.Group)}/{Escape(trigger.Name)}";

    /// <summary>The key of a calendar.</summary>
    public string OfCalendar(string name) => $"{Prefix}{Calendars}/{Escape(name)}";

    /// <summary>
    /// The key of a running job. A job that forbids concurrency has only one, so it cannot run twice.
    /// </summary>
    public string OfFiring(JobKey job, string slot) =>
        $"{Prefix}{Firings}/{Escape(job.Group)}/{Escape(job.Name)}/{slot}";

    /// <summary>The key of a node. Each session of an instance has its own.</summary>
    public string OfNode(long lease) => $"{Prefix}{Nodes}/{lease:x}";

    /// <summary>The key of a paused group; the kind says whether of triggers or of jobs.</summary>
    public string OfGroup(string kind, string group) => $"{Prefix}{kind}/{Escape(group)}";

    /// <summary>The parts of a key after the prefix; the first one is the kind.</summary>
    public string[] PartsOf(string path) => [.. path[Prefix.Length..].Split('/').Select(Unescape)];

    private static string Escape(string name) =>
        name.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal);

    private static string Unescape(string part) =>
        part.Replace("%2F", "/", StringComparison.Ordinal).Replace("%25", "%", StringComparison.Ordinal);
}
