using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>Deletes a consumer group that has no members, with its offsets.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="IfExpired">Whether a group that was used in the last seven days counts as not empty.</param>
internal sealed record DeleteConsumerGroup(string Group, bool IfExpired = false)
    : ICommand<CatalogState, GroupDeletion>
{
    /// <inheritdoc/>
    public GroupDeletion Apply(CatalogState state, CommandContext context)
    {
        if (state.Consumers.Find(Group) is not { } group)
        {
            return new GroupDeletion(ConsumerError.GroupIdNotFound, 0);
        }

        if (group.Membership.Members.Length > 0 || (IfExpired && !group.HasExpired(context.Time)))
        {
            return new GroupDeletion(ConsumerError.NonEmptyGroup, 0);
        }

        state.Consumers.Remove(Group);
        return new GroupDeletion(ConsumerError.None, group.Membership.Revision);
    }
}
