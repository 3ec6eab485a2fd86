using Microsoft.Extensions.Logging;
using Sampan.Balancing;
using Sampan.Registry;

namespace Sampan;

/// <summary>The log messages of the registry.</summary>
internal static partial class Log
{
    [LoggerMessage(15000, LogLevel.Information, "registered {Service} at {Instance}: {State}")]
    public static partial void Registered(ILogger logger, string service, string instance, InstanceState state);

    [LoggerMessage(15001, LogLevel.Error, "{Service} is not registered: {Reason}")]
    public static partial void NotRegistered(ILogger logger, string service, string reason);

    [LoggerMessage(15002, LogLevel.Warning, "{Service} gets no requests here, because health checks fail: {Checks}")]
    public static partial void ChecksFail(ILogger logger, string service, string checks);

    [LoggerMessage(15003, LogLevel.Warning, "the record of {Service} cannot be written yet: {Reason}")]
    public static partial void RecordOutdated(ILogger logger, string service, string reason);

    [LoggerMessage(
        15004,
        LogLevel.Warning,
        "{Service} is registered at {Instance}, which only programs on this computer can reach. For others, let the "
        + "server listen at another address, such as http://0.0.0.0:8080, or set Advertise")]
    public static partial void IsLoopback(ILogger logger, string? service, string instance);

    [LoggerMessage(15005, LogLevel.Warning, "no instance of {Service} is registered and ready")]
    public static partial void NoInstances(ILogger logger, string service);

    [LoggerMessage(
        15007,
        LogLevel.Error,
        "the cluster refuses the record of {Service} at {Instance}, so callers do not find it: {Reason}. Leader "
        + "services and jobs start without it, and the record is written when the cluster accepts it")]
    public static partial void RecordRefused(ILogger logger, string service, string instance, string reason);

    [LoggerMessage(15008, LogLevel.Warning, "the cluster does not answer, so calls to {Service} use {Source}")]
    public static partial void UsesFallback(ILogger logger, string service, string source);

    [LoggerMessage(15009, LogLevel.Warning, "the file {Path} for the addresses of services cannot be used: {Reason}")]
    public static partial void FileFailed(ILogger logger, string path, string reason);

    [LoggerMessage(EventId = 15010, Message = "calls to {Service} avoid the instance {Instance}: {Cause}")]
    public static partial void Ejected(ILogger logger, LogLevel level, string service, string instance, Ejection cause);

    [LoggerMessage(15011, LogLevel.Information, "calls to {Service} use the instance {Instance} again")]
    public static partial void Readmitted(ILogger logger, string service, string instance);
}
