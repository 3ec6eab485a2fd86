namespace Sampan.Server.Gateways.Registry;

/// <summary>Where the keys of the registry come from: a cluster, or the store of the same process.</summary>
internal interface IRegistrySource : IAsyncDisposable
{
    /// <summary>
    /// Returns all keys at the first call, and then waits for changes, in the order in which they happened. While there
    /// is no answer, it continues to wait. One call at a time. A call after <see cref="IAsyncDisposable.DisposeAsync"/>
    /// is a first one again.
    /// </summary>
    Task<IReadOnlyList<RegistryChange>> ReadNextAsync(CancellationToken cancellation);
}
