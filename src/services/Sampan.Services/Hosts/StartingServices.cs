using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Sampan.Hosts;

/// <summary>
/// Creates options as a starting instance would: the code that configures or validates them gets a new
/// <see cref="IOptions{TOptions}"/> of each other type. The application's container cannot provide this, because
/// asynchronous validation requires the implementation of .NET there. All other services are those of the application.
/// </summary>
[RequiresDynamicCode(Reflects)]
[RequiresUnreferencedCode(Reflects)]
internal sealed class StartingServices(IServiceCollection registered, IServiceProvider services)
    : IServiceProvider, IDisposable
{
    private const string Reflects = "Creates the options of the application, whose types are not known here.";

    private readonly Dictionary<Type, object?> _options = [];
    private readonly List<IDisposable> _created = [];

    /// <summary>For each replaced <see cref="IOptions{TOptions}"/>, a function that reads the original.</summary>
    public List<Action> ReadOptions { get; } = [];

    /// <inheritdoc/>
    public object? GetService(Type serviceType)
    {
        if (serviceType == typeof(IServiceProvider))
        {
            return this;
        }

        // An application's own registration, such as that of Options.Create, does not come from the configuration.
        if (!IsOptions(serviceType) || registered.Any(one => one.ServiceType == serviceType))
        {
            return services.GetService(serviceType);
        }

        if (!_options.TryGetValue(serviceType, out var options))
        {
            options = typeof(StartingServices)
                .GetMethod(nameof(CreateOptions), BindingFlags.Instance | BindingFlags.NonPublic)
                ?.MakeGenericMethod(serviceType.GenericTypeArguments).Invoke(this, []);
            _options[serviceType] = options;
        }

        return options;
    }

    /// <summary>Returns the factory of options. An application's own factory stays.</summary>
    public IOptionsFactory<T> CreateFactory<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>()
        where T : class
    {
        var factory = services.GetRequiredService<IOptionsFactory<T>>();
        if (factory.GetType() != typeof(OptionsFactory<T>))
        {
            return factory;
        }

        return new OptionsFactory<T>(
            CreateAll<IConfigureOptions<T>>(), CreateAll<IPostConfigureOptions<T>>(), CreateAll<IValidateOptions<T>>());
    }

    /// <inheritdoc/>
    public void Dispose() => _created.ForEach(one => one.Dispose());

    private static bool IsOptions(Type type) =>
        type.IsConstructedGenericType && type.GetGenericTypeDefinition() == typeof(IOptions<>);

    private static bool TakesOptions(Type type) => type.GetConstructors()
        .SelectMany(constructor => constructor.GetParameters()).Any(parameter => IsOptions(parameter.ParameterType));

    private OptionsManager<T> CreateOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>()
        where T : class
    {
        var original = services.GetRequiredService<IOptions<T>>();
        ReadOptions.Add(() => _ = original.Value);
        return new OptionsManager<T>(CreateFactory<T>());
    }

    // The container returns the services in the order of their registrations. It skips a generic class whose
    // constraints the options do not meet.
    private T[] CreateAll<T>()
        where T : class
    {
        T[] originals = [.. services.GetServices<T>()];
        var generics = originals.Select(one => one.GetType()).Where(type => type.IsGenericType)
            .Select(type => type.GetGenericTypeDefinition()).ToList();
        return [.. registered.Where(IsUsed).Zip(originals, Recreate)];

        bool IsUsed(ServiceDescriptor descriptor)
        {
            if (descriptor.ServiceType == typeof(T).GetGenericTypeDefinition())
            {
                return generics.Exists(type => type == descriptor.ImplementationType);
            }

            return descriptor.ServiceType == typeof(T) && !descriptor.IsKeyedService;
        }
    }

    // A singleton is created again only if it can have kept other options.
    private T Recreate<T>(ServiceDescriptor descriptor, T original)
        where T : class
    {
        var takesOptions = TakesOptions(original.GetType());
        if (descriptor.ImplementationFactory is { } create)
        {
            return takesOptions || descriptor.Lifetime is not ServiceLifetime.Singleton ? (T)create(this) : original;
        }

        if (descriptor.ImplementationType is null || !takesOptions)
        {
            return original;
        }

        var created = (T)ActivatorUtilities.CreateInstance(this, original.GetType());
        if (created is IDisposable disposable)
        {
            _created.Add(disposable);
        }

        return created;
    }
}
