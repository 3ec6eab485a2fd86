using System.Text.Json.Nodes;

namespace Sampan.Cli.Members;

/// <summary>An item of a member's list of problems. The list needs neither a user nor a majority.</summary>
internal sealed class StatusProblem(JsonObject json)
{
    /// <summary>The kind of the problem.</summary>
    public string Code => $"{json["code"]}";

    /// <summary>The name of a member, a part or a limit.</summary>
    public string Subject => $"{json["subject"]}";

    /// <summary>Whether requests fail.</summary>
    public bool IsCritical => $"{json["severity"]}" is "critical";

    /// <summary>Whether messages wait for a topic, which says nothing about the health of a member.</summary>
    public bool IsOfTopic => Code is "outbox_blocked";

    /// <summary>Whether it probably ends together with another problem of the list.</summary>
    public bool IsConsequence => $"{json["consequence"]}" is "true";

    /// <summary>The alarm that reports it; empty if there is none.</summary>
    public string Alarm => $"{json["alarm"]}";

    /// <summary>What is wrong, for a terminal.</summary>
    public string Text => PlainText.Line($"{json["text"]}");

    /// <summary>The whole problem, for a terminal.</summary>
    public string Line => PlainText.Line($"{json["severity"]}: {json["text"]} {json["advice"]}");

    /// <summary>Whether the member that lists it is not healthy.</summary>
    public bool AffectsMember(IEnumerable<string> otherMembers) =>
        IsCritical && !IsOfTopic && !otherMembers.Contains(Subject, StringComparer.Ordinal);

    /// <summary>Returns all fields that the member has sent.</summary>
    public JsonNode ToJson() => json.DeepClone();
}
