using System.Text.RegularExpressions;
using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Consumers;

/// <summary>Matches the regular expression of a subscription. Like Kafka's RE2, it does not backtrack.</summary>
internal static class TopicPattern
{
    /// <summary>The longest expression.</summary>
    public const int LengthMax = 2000;

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(10);

    /// <summary>Returns the names that match as a whole, or why the expression is refused.</summary>
    public static (string[] Matches, (ConsumerError Error, string Message)? Problem) Match(
        string pattern, IEnumerable<string> names, TimeProvider time)
    {
        var (isMatch, reason) = Compile(pattern);
        if (isMatch is null)
        {
            return ([], (ConsumerError.InvalidRegularExpression, $"the regular expression cannot be used: {reason}"));
        }

        // The system may only have delayed the thread, so the client gets an error that it retries.
        var begun = time.GetTimestamp();
        string[] matches = [.. names.TakeWhile(_ => time.GetElapsedTime(begun) < _timeLimit).Where(isMatch)];
        return time.GetElapsedTime(begun) < _timeLimit
            ? (matches, null)
            : ([], (ConsumerError.CoordinatorLoadInProgress, $"the regular expression took more than {_timeLimit}"));
    }

    private static (Func<string, bool>? IsMatch, string? Reason) Compile(string pattern)
    {
        // .NET would read a class of POSIX as a list of its letters.
        if (pattern.Length > LengthMax || pattern.Contains(":]", StringComparison.Ordinal))
        {
            return (null, $"it may have at most {LengthMax} characters, and no class such as [:alpha:]");
        }

        if (pattern.Length == 0)
        {
            return (_ => false, null);
        }

        try
        {
            // The client chooses the expression. Without backtracking, it needs no timeout that could throw.
#pragma warning disable RS0030
            // It is first parsed alone, because a lone parenthesis could match one of those that are added.
            _ = new Regex(pattern, RegexOptions.None, Timeout.InfiniteTimeSpan);
            const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;
            return (new Regex($"^(?:{pattern})$", Options, Timeout.InfiniteTimeSpan).IsMatch, null);
#pragma warning restore RS0030
        }
        catch (RegexParseException exception)
        {
            return (null, exception.Message);
        }
        catch (NotSupportedException exception)
        {
            return (null, exception.Message);
        }
    }
}
