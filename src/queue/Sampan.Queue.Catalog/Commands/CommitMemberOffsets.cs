using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>A <see cref="CommitOffsets"/> of a member that has its own epoch instead of a common generation.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="MemberId">The member.</param>
/// <param name="Epoch">The epoch in its request.</param>
/// <param name="Topics">The offsets.</param>
internal sealed record CommitMemberOffsets(string Group, string MemberId, int Epoch, TopicOffsets[] Topics)
    : ICommand<CatalogState, ConsumerError[]>
{
    /// <inheritdoc/>
    public ConsumerError[] Apply(CatalogState state, CommandContext context)
    {
        var stored = state.Consumers.Find(Group)?.Membership ?? Membership.None;
        var member = Array.Find(stored.Members, one => string.Equals(one.Id, MemberId, StringComparison.Ordinal));

        // A member has no share if the group's change of the protocol is not stored yet, or was reversed.
        var error = member is null ? ConsumerError.UnknownMemberId
            : member.Share?.MayCommit(Epoch, Topics) ?? Epoch >= stored.Generation ? ConsumerError.None
            : member.IsClassic() ? ConsumerError.IllegalGeneration
            : ConsumerError.StaleMemberEpoch;
        return error == ConsumerError.None
            ? new CommitOffsets(Group, stored.Generation, Topics).Apply(state, context)
            : [.. Topics.SelectMany(topic => topic.Offsets).Select(_ => error)];
    }
}
