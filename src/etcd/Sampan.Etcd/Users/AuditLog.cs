using System.Text;
using Microsoft.Extensions.Logging;

namespace Sampan.Etcd.Users;

/// <summary>
/// Logs who changed users, roles and members, who deleted or copied data, and who was refused. Callers choose the
/// names, even without a login, so they are cleaned and cut. Any thread.
/// </summary>
internal sealed class AuditLog
{
    /// <summary>The lines per minute for one kind of frequent request.</summary>
    internal const int LinesMax = 100;

    private static readonly TimeSpan _window = TimeSpan.FromMinutes(1);

    private readonly ILogger _logger;
    private readonly TimeProvider? _time;

    // Guards the fields below, which have the frequent requests of this minute by their kind.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<(string? User, string Text)>> _logged = new(StringComparer.Ordinal);
    private long _windowBegan;

    /// <summary>Writes all requests to the logger.</summary>
    public AuditLog(ILogger logger) => _logger = logger;

    /// <summary>Writes to the logger, and limits the rate of frequent requests.</summary>
    public AuditLog(ILogger logger, TimeProvider time) =>
        (_logger, _time, _windowBegan) = (logger, time, time.GetTimestamp());

    /// <summary>
    /// Logs a request before it is executed, because a request that times out can still take effect.
    /// </summary>
    /// <param name="user">The user; null or empty if the cluster has no users.</param>
    /// <param name="address">The address of the client.</param>
    /// <param name="kind">The name of the request.</param>
    /// <param name="subject">What the request applies to.</param>
    /// <param name="isFrequent">Whether applications can send it all the time, so that its rate is limited.</param>
    public void Requested(string? user, string address, string kind, string subject, bool isFrequent = false)
    {
        var text = PlainText.Line($"{kind} {subject}");
        if (!isFrequent || MayLog(kind, user, text))
        {
            var caller = Describe(user, address);
            Log.Requested(_logger, caller, text);
        }
    }

    /// <summary>Logs a request for which the user lacks a permission, at a limited rate.</summary>
    public void Denied(string? user, string address, string request)
    {
        var text = PlainText.Line(request);
        if (MayLog("denied", user, text))
        {
            Log.Denied(_logger, Describe(user, address), text);
        }
    }

    /// <summary>Describes a range of keys. An end that is empty or one zero byte stands for no end.</summary>
    public static string DescribeRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        return end switch
        {
            [] or [0] => $"from {Quote(start)} to the end",
            [.. var last, 0] => $"from {Quote(start)} through {Quote(last)}",
            _ => $"from {Quote(start)} to before {Quote(end)}",
        };

        static string Quote(ReadOnlySpan<byte> key) => $"'{PlainText.Name(Encoding.UTF8.GetString(key))}'";
    }

    /// <summary>Returns the name of a caller for the log.</summary>
    internal static string Describe(string? user, string address) =>
        string.IsNullOrEmpty(user) ? $"a client at {address}" : $"user {PlainText.Name(user)} at {address}";

    /// <summary>A change was executed.</summary>
    internal void Changed(string caller, string done)
    {
        if (_logger.IsEnabled(LogLevel.Information))
        {
            (caller, done) = (PlainText.Line(caller), PlainText.Line(done));
            Log.Changed(_logger, caller, done);
        }
    }

    /// <summary>A user name or a password was wrong.</summary>
    internal void Refused(string user, string address) =>
        Log.PasswordRefused(_logger, PlainText.Name(user), PlainText.Name(address));

    private bool MayLog(string kind, string? user, string text)
    {
        if (_time is null)
        {
            return true;
        }

        lock (_gate)
        {
            if (_time.GetElapsedTime(_windowBegan) >= _window)
            {
                _logged.Clear();
                _windowBegan = _time.GetTimestamp();
            }

            var lines = _logged[kind] = _logged.GetValueOrDefault(kind) ?? [];
            var isNew = lines.Count <= LinesMax && lines.Add((user, text));
            if (isNew && lines.Count > LinesMax)
            {
                Log.RequestsOmitted(_logger, kind);
                return false;
            }

            return isNew;
        }
    }
}
