using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.GroupAccess;

namespace Sampan.Hosts;

/// <summary>
/// Makes declared groups available by dependency injection: the only group with a kind of state as itself, and each
/// group also with its number as the key. Services that use the store are available in the same way.
/// </summary>
internal sealed class GroupRegistry(IServiceCollection services) : IGroupRegistry
{
    /// <inheritdoc/>
    public void Add<TState>(ulong first, bool isDynamic)
        where TState : class, new()
    {
        if (isDynamic)
        {
            services.TryAddSingleton(provider => provider.GetRequiredService<SampanStore>().Groups<TState>());
            return;
        }

        services.TryAddSingleton(provider => provider.GetRequiredService<SampanStore>().Group<TState>());
        services.AddKeyedSingleton(
            first, (provider, _) => provider.GetRequiredService<SampanStore>().Group<TState>(first));
    }

    /// <inheritdoc/>
    public void AddService<TService>(Func<SampanStore, TService> make)
        where TService : class =>
        services.TryAddSingleton(provider => make(provider.GetRequiredService<SampanStore>()));
}
