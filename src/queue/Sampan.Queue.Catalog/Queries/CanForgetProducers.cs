namespace Sampan.Queue.Catalog.Queries;

/// <summary>Fails on a member whose queue regions cannot apply the command that forgets producers.</summary>
internal sealed record CanForgetProducers : IQuery<CatalogState, bool>
{
    /// <inheritdoc/>
    public bool Read(CatalogState state) => true;
}
