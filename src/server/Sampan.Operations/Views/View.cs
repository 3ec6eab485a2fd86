using System.Text.Json.Nodes;

namespace Sampan.Operations.Views;

/// <summary>Something that the console can read or change.</summary>
/// <param name="Name">Its name, such as <c>sagas/list</c>.</param>
/// <param name="AnswerAsync">Answers a request.</param>
internal sealed record View(string Name, Func<ViewRequest, Task<JsonObject>> AnswerAsync)
{
    /// <summary>The fields that the log gets, for a change; null for a view that only reads.</summary>
    public IReadOnlyList<string>? Logged { get; private init; }

    /// <summary>Creates a change, which returns a sentence for the user. Values must not be logged.</summary>
    public static View Change(string name, Func<ViewRequest, Task<string>> change, params string[] logged) =>
        new(name, async request => new() { ["done"] = PlainText.Line(await change(request)) })
        {
            Logged = logged,
        };
}
