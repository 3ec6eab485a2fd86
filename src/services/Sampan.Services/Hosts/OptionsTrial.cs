using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Sampan.Hosts;

/// <summary>
/// Lets the code that validates a release read other options with the values of that release. The cache of a monitor
/// has the values in use, and must not get those of a release that is then rejected. Any thread.
/// </summary>
internal sealed class OptionsTrial
{
    private const DynamicallyAccessedMemberTypes Constructor =
        DynamicallyAccessedMemberTypes.PublicParameterlessConstructor;

    // For each thread that runs a trial, the caches of that trial by the type of the options.
    private readonly ConcurrentDictionary<int, Dictionary<Type, object>> _running = new();

    /// <summary>Replaces the monitor of .NET. An application's own monitor stays.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddOptions().AddSingleton<OptionsTrial>();
        for (var i = 0; i < services.Count; i++)
        {
            if (services[i].ImplementationType == typeof(OptionsMonitor<>))
            {
                services[i] = new(services[i].ServiceType, typeof(TrialMonitor<>), services[i].Lifetime);
            }
        }
    }

    /// <summary>Runs code for which each monitor creates its options again.</summary>
    public T Run<T>(Func<T> code)
    {
        _running[Environment.CurrentManagedThreadId] = [];
        try
        {
            return code();
        }
        finally
        {
            _running.TryRemove(Environment.CurrentManagedThreadId, out _);
        }
    }

    private OptionsCache<T>? FindCache<[DynamicallyAccessedMembers(Constructor)] T>()
        where T : class
    {
        if (!_running.TryGetValue(Environment.CurrentManagedThreadId, out var caches))
        {
            return null;
        }

        caches.TryAdd(typeof(T), new OptionsCache<T>());
        return (OptionsCache<T>)caches[typeof(T)];
    }

    /// <summary>Differs from its base class only on a thread that runs a trial.</summary>
    internal sealed class TrialMonitor<[DynamicallyAccessedMembers(Constructor)] T>(
        IOptionsFactory<T> factory,
        IEnumerable<IOptionsChangeTokenSource<T>> sources,
        IOptionsMonitorCache<T> cache,
        OptionsTrial trial) : OptionsMonitor<T>(factory, sources, cache)
        where T : class
    {
        private readonly IOptionsFactory<T> _factory = factory;

        /// <inheritdoc/>
        public override T Get(string? name) =>
            trial.FindCache<T>() is { } tried ? GetFrom(tried, name ?? Options.DefaultName) : base.Get(name);

        private T GetFrom(OptionsCache<T> tried, string name) => tried.GetOrAdd(name, () => _factory.Create(name));
    }
}
