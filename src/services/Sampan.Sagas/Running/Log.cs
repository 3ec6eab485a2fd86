using Microsoft.Extensions.Logging;

namespace Sampan.Running;

/// <summary>The log messages of sagas.</summary>
internal static partial class Log
{
    [LoggerMessage(20000, LogLevel.Warning, "a change of a saga {Saga} is not stored yet: {Reason}")]
    public static partial void WriteFailed(ILogger logger, string saga, string reason);

    [LoggerMessage(20001, LogLevel.Information, "the saga {Saga} {Id} continues here, at the step {Step}")]
    public static partial void TakenOver(ILogger logger, string saga, string id, string step);

    [LoggerMessage(20002, LogLevel.Error, "the saga {Saga} {Id} waits, and its alarm {Alarm} has begun: {Reason}")]
    public static partial void AlarmBegan(ILogger logger, string saga, string id, string alarm, string reason);

    [LoggerMessage(20003, LogLevel.Information, "the saga {Saga} {Id} begins to undo its steps: {Reason}")]
    public static partial void Undoing(ILogger logger, string saga, string id, string reason);

    [LoggerMessage(20004, LogLevel.Warning, "no running version can continue the saga {Saga} {Id}: {Reason}")]
    public static partial void Unknown(ILogger logger, string saga, string id, string reason);

    [LoggerMessage(20005, LogLevel.Error, "the saga {Saga} {Id} has failed here, and continues after its claim")]
    public static partial void OwnerFailed(ILogger logger, string saga, string id, Exception exception);

    [LoggerMessage(20006, LogLevel.Warning, "{By} cannot {Action} the saga {Saga} {Id} now")]
    public static partial void RequestRefused(ILogger logger, string by, string action, string saga, string id);

    [LoggerMessage(20008, LogLevel.Warning, "no saga {Saga} runs here, because the cluster does not answer: {Reason}")]
    public static partial void ClusterMissing(ILogger logger, string saga, string reason);

    [LoggerMessage(20010, LogLevel.Warning, "the result of a step loses {Loss}")]
    public static partial void PartialResult(ILogger logger, string loss);

    [LoggerMessage(20016, LogLevel.Warning, "this instance cannot use the saga {Saga} yet: {Reason}")]
    public static partial void NotReady(ILogger logger, string saga, string reason);

    [LoggerMessage(
        20012, LogLevel.Warning, "the saga {Saga} {Id} began before these steps were added, so it skips them: {Steps}")]
    public static partial void StepsSkipped(ILogger logger, string saga, string id, string steps);

    [LoggerMessage(20013, LogLevel.Error, "the answer of {Path} does not count, because {Reason}")]
    public static partial void AnswerCorrected(ILogger logger, string path, string reason);

    [LoggerMessage(20014, LogLevel.Error, "a transaction has committed for the saga {Saga} {Id}, but {Problem}")]
    public static partial void OrderRejected(ILogger logger, string saga, string id, string problem);

    [LoggerMessage(20015, LogLevel.Warning, "the start or signal of a saga waits in {Key}: {Reason}")]
    public static partial void OrderWaits(ILogger logger, string key, string reason);

    [LoggerMessage(20007, LogLevel.Warning, "due sagas {Saga} cannot be claimed: {Reason}")]
    public static partial void ClaimFailed(ILogger logger, string saga, string reason);
}
