namespace Sampan;

/// <summary>Adds the commands and queries of a group; see <see cref="CommandSet{TState}"/>.</summary>
public sealed class GroupBuilder<TState>
    where TState : class, new()
{
    private readonly CommandSet<TState> _commands;

    internal GroupBuilder(SampanGroups groups, CommandSet<TState> commands)
    {
        Groups = groups;
        _commands = commands;
    }

    /// <summary>The declared groups, to add further ones.</summary>
    public SampanGroups Groups { get; }

    /// <summary>Adds a command under a name that never changes its meaning.</summary>
    public GroupBuilder<TState> Command<TCommand>(string name)
        where TCommand : IStateCommand<TState>
    {
        _commands.Command<TCommand>(name);
        return this;
    }

    /// <summary>Adds a query, which clients and stores without a replica can send.</summary>
    public GroupBuilder<TState> Query<TQuery>(string name)
        where TQuery : IStateQuery<TState>
    {
        _commands.Query<TQuery>(name);
        return this;
    }
}
