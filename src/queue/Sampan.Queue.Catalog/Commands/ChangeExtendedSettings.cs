namespace Sampan.Queue.Catalog.Commands;

/// <summary>A <see cref="ChangeSettings"/> that accepts the settings of format 2.</summary>
internal sealed record ChangeExtendedSettings(ChangeSettings Command) : ICommand<CatalogState, TopicResult>
{
    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context) =>
        Command.Apply(state, TopicSettings.All);
}
