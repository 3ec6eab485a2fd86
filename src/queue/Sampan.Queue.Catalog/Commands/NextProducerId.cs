namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Returns a new producer ID, which is higher than all earlier ones. It is at least the log's time in microseconds, so
/// a catalog that was restored from a backup does not repeat an ID.
/// </summary>
internal sealed record NextProducerId : ICommand<CatalogState, long>
{
    /// <inheritdoc/>
    public long Apply(CatalogState state, CommandContext context) =>
        state.LastProducerId = Math.Max(state.LastProducerId + 1, context.Time.ToUnixTimeMilliseconds() * 1000);
}
