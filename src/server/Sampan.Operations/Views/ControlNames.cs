using System.Text;

namespace Sampan.Operations.Views;

/// <summary>
/// Replaces the commands in a text of Sampan with the console's controls for them. The texts are also for emails and
/// terminals, and applications of earlier versions store some of them, so they cannot have a second form.
/// </summary>
internal static class ControlNames
{
    private const string WithResult = " with --result";

    private static readonly string[] _verbs = ["Run ", "run ", "use "];

    /// <summary>Returns the text for the console. A command stays if the console has no control for it.</summary>
    public static string Replace(string text)
    {
        // An error of an application can have a single backtick, so each part between two of them is a candidate.
        var parts = text.Split('`');
        var shown = new StringBuilder();
        var before = parts[0];
        for (var i = 1; i < parts.Length; i++)
        {
            if (i + 1 < parts.Length && Find(parts[i].Split(' ')) is { } control)
            {
                Append(shown, before, control);
                i++;
                before = parts[i].StartsWith(WithResult, StringComparison.Ordinal)
                    ? $", and enter the result{parts[i][WithResult.Length..]}"
                    : parts[i];
            }
            else
            {
                shown.Append(before).Append('`');
                before = parts[i];
            }
        }

        return shown.Append(before).ToString();
    }

    // A control has its own verb.
    private static void Append(StringBuilder shown, string before, string control)
    {
        var verb = Array.Find(_verbs, one => before.EndsWith(one, StringComparison.Ordinal)) ?? string.Empty;
        var kept = before[..^verb.Length];
        shown.Append(kept);
        var beginsSentence = shown.Length == 0 || kept.EndsWith(". ", StringComparison.Ordinal);
        shown.Append(beginsSentence ? char.ToUpperInvariant(control[0]) : control[0]).Append(control.AsSpan(1));
    }

    private static string? Find(string[] words) => words switch
    {
        ["sampan", "sagas", "retry", ..] or ["sampan", "dead", _, _, "retry"] => "select Retry",
        ["sampan", "sagas", "resolve", ..] => "select Resolve",
        ["sampan", "sagas", "refuse", ..] or ["refuse"] => "select Refuse",
        ["sampan", "sagas", "undo", ..] or ["undo"] => "select Undo",
        ["sampan", "sagas"] or ["sampan", "sagas", "--root", _] => "the view Sagas",
        ["sampan", "sagas", ..] => "the page of the saga",
        ["sampan", "jobs"] or ["sampan", "jobs", "--root", _] => "the view Jobs",
        ["sampan", "jobs", "resume"] => "select Resume",
        ["sampan", "alarms", "end", ..] => "select End",
        ["sampan", "config", "status", ..] => "the page of the document",
        ["sampan", "dead", _, _] or ["sampan", "topics", "read", _] => "the page of the dead letters",
        _ => null,
    };
}
