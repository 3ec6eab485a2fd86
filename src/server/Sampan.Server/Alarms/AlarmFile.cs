using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.Receivers;
using Sampan.Server.Health;

namespace Sampan.Server.Alarms;

/// <summary>
/// The file that names the receivers of alarms. It is read again when it has changed; while it is wrong, the former
/// receivers stay.
/// </summary>
internal sealed class AlarmFile
{
    /// <summary>The code of the problem for a file with which the member could not start.</summary>
    public const string Unusable = "receivers_unusable";

    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private const int BytesMax = 1024 * 1024;

    private readonly string _path;
    private readonly WatchedRoots _roots;
    private readonly ILogger _logger;
    private string _seen = string.Empty;
    private bool _isWrong;

    /// <summary>Creates it for a file and the roots whose receivers it changes.</summary>
    public AlarmFile(string path, WatchedRoots roots, ILogger logger)
    {
        _path = path;
        _roots = roots;
        _logger = logger;
    }

    /// <summary>Reads the file at the start. Throws a <see cref="ServerFailedException"/> if it is wrong.</summary>
    public void Open()
    {
        var (text, problem) = Read();
        if (problem is not null
            && (_path.Contains("://", StringComparison.Ordinal) || _path.AsSpan().ContainsAny("=&{")))
        {
            // The value can contain a token, and the problem repeats it.
            throw new ServerFailedException("--alarm-file must be the path of a JSON file, not an address or JSON.");
        }

        if ((problem ?? TryUse(text)) is { } reason)
        {
            throw new ServerFailedException($"--alarm-file is '{_path}': {reason}.");
        }

        _seen = text;
    }

    /// <summary>Uses the file if it has changed.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        var (text, problem) = Read();
        var now = problem ?? text;
        if (!string.Equals(now, _seen, StringComparison.Ordinal))
        {
            _seen = now;
            var reason = problem ?? TryUse(text);
            _isWrong = reason is not null;
            if (reason is not null)
            {
                Log.AlarmFileRefused(_logger, _path, reason);
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the problem of a wrong file. Any thread.</summary>
    public IEnumerable<Problem> FindProblems(string member) => !_isWrong ? [] :
    [
        new(
            Unusable, Severity.Warning, member,
            $"Member {member} could not start with its present alarm-file. It still uses the previous receivers.",
            "Correct the file. The log of the member names the mistake."),
    ];

    private (string Text, string? Problem) Read()
    {
        try
        {
            return (TextFile.Read(_path, BytesMax), null);
        }
        catch (InvalidDataException exception)
        {
            return (string.Empty, exception.Message.TrimEnd('.'));
        }
        catch (IOException exception)
        {
            return (string.Empty, exception.Message.TrimEnd('.'));
        }
        catch (UnauthorizedAccessException exception)
        {
            return (string.Empty, exception.Message.TrimEnd('.'));
        }
    }

    // Returns why the text is wrong, or null.
    private string? TryUse(string text)
    {
        try
        {
            var found = ReceiverFile.Parse(text);
            _roots.Use(found);
            Log.AlarmFileUsed(_logger, string.Join(", ", found.Keys.Prepend("log")));
            return null;
        }
        catch (FormatException exception)
        {
            return exception.Message.TrimEnd('.');
        }
    }
}
