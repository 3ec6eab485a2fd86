using System.Text.RegularExpressions;

namespace Sampan.Operations.Views;

/// <summary>
/// Replaces the commands in a text of Sampan with the console's controls for them. The texts are also for emails and
/// terminals, and applications of earlier versions store some of them, so they cannot have a second form.
/// </summary>
internal static partial class ControlNames
{
    [GeneratedRegex(
        "(?<start>^|\\. )?(?:[Rr]un |use )?`(?<command>sampan [^`]+|undo|refuse)`(?<result> with --result)?",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Commands { get; }

    /// <summary>Returns the text for the console. A command stays if the console has no control for it.</summary>
    public static string Replace(string text) => Commands.Replace(text, match =>
    {
        if (Find(match.Groups["command"].Value.Split(' ')) is not { } control)
        {
            return match.Value;
        }

        var start = match.Groups["start"];
        var sentence = start.Success ? $"{start.Value}{char.ToUpperInvariant(control[0])}{control[1..]}" : control;
        return match.Groups["result"].Success ? $"{sentence}, and enter the result" : sentence;
    });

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
