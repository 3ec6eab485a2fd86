using System.Text.Json.Nodes;

namespace Sampan.Server.WebConsole;

/// <summary>Something that the console reads or changes in the member itself, and not through etcd's API.</summary>
/// <param name="Name">Its name, such as <c>topics/list</c>.</param>
/// <param name="AnswerAsync">Answers a request.</param>
internal sealed record MemberView(string Name, Func<MemberRequest, Task<JsonObject>> AnswerAsync)
{
    /// <summary>Whether it changes something.</summary>
    public bool IsChange { get; private init; }

    /// <summary>Creates a change, which returns a sentence for the user.</summary>
    public static MemberView Change(string name, Func<MemberRequest, Task<string>> change) =>
        new(name, async request => new() { ["done"] = PlainText.Line(await change(request).ConfigureAwait(false)) })
        {
            IsChange = true,
        };
}
