using Microsoft.Extensions.Logging;
using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd;

/// <summary>The log messages of this project, with event IDs from 6000 to 6999.</summary>
internal static partial class Log
{
    [LoggerMessage(6000, LogLevel.Information, "{Caller} {Done}")]
    public static partial void Changed(ILogger logger, string caller, string done);

    [LoggerMessage(6001, LogLevel.Warning, "refused the password of user {User} from {Address}")]
    public static partial void PasswordRefused(ILogger logger, string user, string address);

    [LoggerMessage(6010, LogLevel.Information, "{Caller} requested {Request}")]
    public static partial void Requested(ILogger logger, string caller, string request);

    [LoggerMessage(6011, LogLevel.Warning, "{Caller} was denied {Request}")]
    public static partial void Denied(ILogger logger, string caller, string request);

    [LoggerMessage(6012, LogLevel.Warning, "further {Kind} requests are not logged for up to a minute")]
    public static partial void RequestsOmitted(ILogger logger, string kind);
}
