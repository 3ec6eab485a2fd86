namespace Sampan.Queue.Catalog.Commands;

/// <summary>A <see cref="CreateTopic"/> that accepts the settings of format 2.</summary>
internal sealed record CreateExtendedTopic(CreateTopic Command) : ICommand<CatalogState, TopicResult>
{
    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context) =>
        Command.Apply(state, context, TopicSettings.All);
}
