namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>An instance with the states of its checks.</summary>
/// <param name="Service">The instance.</param>
/// <param name="Checks">The checks, as they are now.</param>
/// <param name="CreateRevision">The revision that created its key.</param>
/// <param name="ModRevision">The revision that changed it last.</param>
internal sealed record CatalogEntry(
    ConsulService Service, IReadOnlyList<CatalogCheck> Checks, long CreateRevision, long ModRevision)
{
    /// <summary>Whether all checks pass.</summary>
    public bool IsPassing => Checks.All(check => check.Status is CheckStatus.Passing);
}
