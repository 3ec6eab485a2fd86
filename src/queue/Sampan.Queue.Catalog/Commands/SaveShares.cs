using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>A <see cref="SaveMembership"/> whose members have shares, which need format 2 of the state.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="Membership">The members and their shares.</param>
internal sealed record SaveShares(string Group, Membership Membership) : ICommand<CatalogState, bool>
{
    /// <inheritdoc/>
    public bool Apply(CatalogState state, CommandContext context)
    {
        state.UseExtendedFormat();
        return new SaveMembership(Group, Membership).Apply(state, context);
    }
}
