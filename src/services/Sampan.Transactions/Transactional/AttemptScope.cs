using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Tenants;

namespace Sampan.Transactional;

/// <summary>The scope of one attempt, and the classes that were constructed for it. It is not thread-safe.</summary>
internal sealed class AttemptScope : IAsyncDisposable
{
    private readonly AsyncServiceScope _scope;

    // A scope disposes only the services that it has created itself.
    private readonly List<object> _unregistered = [];
    private bool _isDisposed;

    /// <summary>Creates a scope.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="caller">The services from which the tenant is read; null for those of the new scope.</param>
    public AttemptScope(IServiceProvider services, IServiceProvider? caller = null)
    {
        _scope = services.CreateAsyncScope();
        if (caller is not null)
        {
            Services.GetRequiredService<CallerScope>().Services = caller;
        }
    }

    /// <summary>The services of the scope.</summary>
    public IServiceProvider Services => _scope.ServiceProvider;

    /// <summary>Returns a registered service, or constructs the class.</summary>
    public T Create<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>()
        where T : notnull
    {
        // A singleton that is first needed here may start a loop, which must not belong to this transaction for good.
        using var outside = CurrentTransaction.Suppress();
        if (Services.GetService<T>() is { } registered)
        {
            return registered;
        }

        var created = ActivatorUtilities.CreateInstance<T>(Services);
        _unregistered.Add(created);
        return created;
    }

    /// <summary>Disposes the scope and its classes. A second call does nothing.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        await using var ending = _scope.ConfigureAwait(false);
        foreach (var created in _unregistered)
        {
            if (created is IAsyncDisposable asynchronous)
            {
                await asynchronous.DisposeAsync().ConfigureAwait(false);
            }
            else if (created is IDisposable synchronous)
            {
                synchronous.Dispose();
            }
        }
    }
}
