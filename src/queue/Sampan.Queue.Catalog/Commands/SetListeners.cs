namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Sets the named listeners of a member, after <see cref="SetMember"/>. The result is whether the member is known.
/// </summary>
/// <param name="Store">The ID of the member's store.</param>
/// <param name="Listeners">The listeners.</param>
internal sealed record SetListeners(ulong Store, KafkaListener[] Listeners) : ICommand<CatalogState, bool>
{
    /// <inheritdoc/>
    public bool Apply(CatalogState state, CommandContext context)
    {
        if (Listeners.Any(
            one => one is not { Name.Length: <= 255, Host.Length: > 0 and <= 255, Port: > 0 and < 65536 }))
        {
            throw new CommandException("a listener needs a name, a host and a port from 1 to 65535");
        }

        if (!state.Members.TryGetValue(Store, out var member))
        {
            return false;
        }

        state.UseExtendedFormat();
        state.Members[Store] = member with { Listeners = Listeners };
        state.Version++;
        return true;
    }
}
