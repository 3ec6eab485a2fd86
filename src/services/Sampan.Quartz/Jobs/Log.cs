using Microsoft.Extensions.Logging;

namespace Sampan.Jobs;

/// <summary>The log messages of scheduled jobs.</summary>
internal static partial class Log
{
    [LoggerMessage(16001, LogLevel.Information, "this node can start jobs, with the session {Lease:x}")]
    public static partial void NodeJoined(ILogger logger, long lease);

    [LoggerMessage(16002, LogLevel.Warning, "this node starts no jobs: {Reason}")]
    public static partial void NodeFailed(ILogger logger, string reason);

    [LoggerMessage(16003, LogLevel.Warning, "{Count} running jobs are interrupted: the session {Lease:x} is lost")]
    public static partial void JobsInterrupted(ILogger logger, int count, long lease);

    [LoggerMessage(16004, LogLevel.Warning, "the job {Job} starts again, because the node {Instance} has failed")]
    public static partial void JobRecovered(ILogger logger, string job, string instance);

    [LoggerMessage(16005, LogLevel.Warning, "the job {Job} was not completed, because the node {Instance} has failed")]
    public static partial void JobLost(ILogger logger, string job, string instance);

    [LoggerMessage(16006, LogLevel.Error, "the trigger {Trigger} has the state Error now: {Reason}")]
    public static partial void TriggerFailed(ILogger logger, string trigger, string reason);

    [LoggerMessage(16007, LogLevel.Warning, "the end of the job {Job} could not be stored yet: {Reason}")]
    public static partial void CompletionDelayed(ILogger logger, string job, string reason);

    [LoggerMessage(16011, LogLevel.Error, "the data that the job {Job} has changed is not stored: {Reason}")]
    public static partial void DataRefused(ILogger logger, string job, string reason);

    [LoggerMessage(16008, LogLevel.Error, "no job starts here: the clock differs by {Seconds:0} s from the stores")]
    public static partial void ClockWrong(ILogger logger, double seconds);

    [LoggerMessage(16009, LogLevel.Information, "jobs start here again: the clock is correct")]
    public static partial void ClockCorrect(ILogger logger);

    [LoggerMessage(16010, LogLevel.Warning, "the clock cannot be compared with that of the stores: {Reason}")]
    public static partial void ClockUnknown(ILogger logger, string reason);

    [LoggerMessage(16012, LogLevel.Error, "the scheduler has ended, because it cannot store its jobs: {Reason}")]
    public static partial void StartFailed(ILogger logger, string reason);

    [LoggerMessage(16020, LogLevel.Warning, "the history of the jobs cannot be stored: {Reason}")]
    public static partial void HistoryDelayed(ILogger logger, string reason);

    [LoggerMessage(16014, LogLevel.Warning, "the alarm {Alarm} cannot be changed: {Reason}")]
    public static partial void AlarmFailed(ILogger logger, string alarm, string reason);

    [LoggerMessage(16013, LogLevel.Warning, "the trigger {Trigger} is left to other instances: {Reason}")]
    public static partial void TriggerLeft(ILogger logger, string trigger, string reason);

    [LoggerMessage(16016, LogLevel.Information, "the trigger {Trigger} is paused: no running instance declares it")]
    public static partial void TriggerUndeclared(ILogger logger, string trigger);
}
