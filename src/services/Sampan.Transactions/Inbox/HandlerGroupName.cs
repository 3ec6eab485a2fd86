using Sampan.Base;

namespace Sampan.Inbox;

/// <summary>
/// The consumer group of a handler. By default, it has the name of its service. After a renaming, or without its stated
/// name, it would be a new group, which handles all messages again. So each inbox records it with the handler's class.
/// </summary>
/// <param name="Topic">The full name of the topic.</param>
/// <param name="Group">The full name of the group.</param>
/// <param name="Handler">The handler's class, without the namespace, which often changes with the service.</param>
/// <param name="TopicPrefix">The beginning of both full names.</param>
internal sealed record HandlerGroupName(string Topic, string Group, string Handler, string TopicPrefix)
{
    /// <summary>What an inbox does with the group.</summary>
    public enum Outcome
    {
        /// <summary>The group is recorded already.</summary>
        Accept = 0,

        /// <summary>The group is accepted, and must be recorded.</summary>
        Record = 1,

        /// <summary>The group would repeat the effects of another one.</summary>
        Refuse = 2,
    }

    /// <summary>Whether the application states the name, so that a new group is what it wants.</summary>
    public bool IsStated { get; init; }

    /// <summary>The groups that the application states for this class and topic. They are no earlier names.</summary>
    public IReadOnlyList<string> StatedGroups { get; init; } = [];

    /// <summary>The name under which the inbox records the group's messages.</summary>
    public string Receiver => $"{Topic}.{Group}";

    /// <summary>Decides about a group.</summary>
    /// <param name="isRecorded">Whether the handler is recorded with this group.</param>
    /// <param name="hasOther">Whether the group is not stated, and the handler is recorded with another one.</param>
    /// <param name="hasMessages">Whether the inbox has messages of this group, which therefore is not new.</param>
    public static Outcome Decide(bool isRecorded, bool hasOther, bool hasMessages)
    {
        if (isRecorded)
        {
            return Outcome.Accept;
        }

        return hasOther && !hasMessages ? Outcome.Refuse : Outcome.Record;
    }

    /// <summary>Returns whether the inbox must record the group. Throws if it must refuse it.</summary>
    /// <param name="recorded">The groups that are recorded for the topic and the handler.</param>
    /// <param name="hasMessages">Looks for a message of this group, which can take long.</param>
    public async Task<bool> NeedsRecordAsync(IReadOnlyList<string> recorded, Func<Task<bool>> hasMessages)
    {
        var isRecorded = recorded.Contains(Group, StringComparer.Ordinal);
        var others = recorded.Except([Group, .. StatedGroups], StringComparer.Ordinal).ToList();
        var hasOther = others.Count > 0 && !IsStated;
        var isOld = hasOther && !isRecorded && await hasMessages().ConfigureAwait(false);
        var verdict = Decide(isRecorded, hasOther, isOld);
        if (verdict == Outcome.Refuse)
        {
            var earlier = Stated(others[0]);
            throw new RenamedServiceException(
                $"{Handler} has handled \"{Topic}\" in this database in the consumer group \"{earlier}\". As the "
                + $"service \"{Stated(Group)}\", it would get a new group, and handle all messages again. If this is "
                + $"the same service, add .Group(\"{earlier}\") to the handler. If it is a second service, add "
                + $".Group(\"{Stated(Group)}\").");
        }

        return verdict == Outcome.Record;
    }

    // Returns the name of a group as the application would state it.
    private string Stated(string group) =>
        PlainText.Name(group.StartsWith(TopicPrefix, StringComparison.Ordinal) ? group[TopicPrefix.Length..] : group);
}
