namespace Sampan.Durability;

/// <summary>The services of a store without a host.</summary>
internal sealed class NoServices : IServiceProvider
{
    /// <inheritdoc/>
    public object? GetService(Type serviceType) => null;
}
