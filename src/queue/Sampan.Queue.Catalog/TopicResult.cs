namespace Sampan.Queue.Catalog;

/// <summary>The result of a command for a topic.</summary>
/// <param name="Status">The outcome.</param>
/// <param name="Topic">The changed, deleted or already existing topic; null after any other refusal.</param>
/// <param name="Reason">Why the command was refused, for the user; null if it was not refused.</param>
internal sealed record TopicResult(TopicStatus Status, Topic? Topic, string? Reason)
{
    /// <summary>Returns the result of a command that succeeded.</summary>
    public static TopicResult Done(Topic topic) => new(TopicStatus.Done, topic, null);

    /// <summary>Returns the result of a command that changed nothing.</summary>
    public static TopicResult Refused(TopicStatus status, string reason) => new(status, null, reason);

    /// <summary>Returns the result for a topic that does not exist.</summary>
    public static TopicResult Unknown(string name) => Refused(
        TopicStatus.UnknownTopic, Topic.FindNameProblem(name) ?? $"there is no topic {name}");
}
