using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Stores the result of a rebalance. The result is whether it was new: a retry, or a command that a later one has
/// overtaken, changes nothing.
/// </summary>
/// <param name="Group">The name of the consumer group, which is created if necessary.</param>
/// <param name="Membership">The members and their assignments.</param>
internal sealed record SaveMembership(string Group, Membership Membership) : ICommand<CatalogState, bool>
{
    /// <inheritdoc/>
    public bool Apply(CatalogState state, CommandContext context)
    {
        if (state.Consumers.Find(Group)?.Membership.Revision >= Membership.Revision)
        {
            return false;
        }

        state.Consumers.Use(Group, context.Time).Membership = Membership;
        return true;
    }
}
