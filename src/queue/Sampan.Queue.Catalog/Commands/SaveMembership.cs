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
    /// <summary>Returns the command to propose: this one, unless the membership needs a later format.</summary>
    public ICommand<CatalogState, bool> ToProposal() =>
        Array.Exists(Membership.Members, member => member.Share is not null) ? new SaveShares(Group, Membership) : this;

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
