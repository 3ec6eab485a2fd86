using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Sampan.Following;
using Sampan.Sections;

namespace Sampan.Hosts;

/// <summary>
/// Rejects a release that would make options invalid which the application binds and validates. It creates the options
/// with the application's own factory, so each <c>Configure</c>, <c>PostConfigure</c> and validator has its effect.
/// </summary>
internal sealed class ValidatedOptions(IServiceCollection registered, IServiceProvider services) : IHostedService
{
    private const string Reflects = "Creates the options of the application, whose types are not known here.";

    private const string RestartAdvice =
        "The instance must restart to use this release, because IOptions<T> keeps its first value";

    // WebApplicationFactory stops its host twice, and the services can be disposed in between.
    private readonly IConfigurationRoot? _configuration = services.GetService<IConfiguration>() as IConfigurationRoot;

    // For a starting instance, IOptions<T> has the values of the release. For the running one, it has its first values.
    private enum Instance
    {
        Running,
        Starting,
    }

    /// <summary>Adds it to the services of an application.</summary>
    public static void AddTo(IServiceCollection registered)
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            OptionsTrial.AddTo(registered);
        }

        registered.AddHostedService(provider => new ValidatedOptions(registered, provider));
    }

    /// <inheritdoc/>
    [UnconditionalSuppressMessage(
        "Trimming", "IL2026", Justification = "Options whose members were trimmed cannot be created, and are skipped.")]
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            Use(FindChecks());
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        Use([]);
        return Task.CompletedTask;
    }

    private void Use(List<ProgramCheck> checks)
    {
        var sources = _configuration?.Providers ?? [];
        foreach (var source in sources.OfType<SampanConfigurationProvider>())
        {
            source.ProgramChecks = checks;
        }
    }

    [RequiresDynamicCode(Reflects)]
    [RequiresUnreferencedCode(Reflects)]
    private List<ProgramCheck> FindChecks()
    {
        var find = typeof(ValidatedOptions).GetMethod(nameof(ChecksOf), BindingFlags.Instance | BindingFlags.NonPublic);
        var types = registered.Select(service => service.ServiceType)
            .Where(type => type.IsConstructedGenericType)
            .Where(type => type.GetGenericTypeDefinition() == typeof(IValidateOptions<>))
            .Select(type => type.GenericTypeArguments[0]).Distinct();
        var checks = new List<ProgramCheck>();
        foreach (var type in types)
        {
            checks.AddRange(find?.MakeGenericMethod(type).Invoke(this, []) as List<ProgramCheck> ?? []);
        }

        return checks;
    }

    // Binding options to a configuration registers a source of change tokens with their name.
    [RequiresDynamicCode(Reflects)]
    [RequiresUnreferencedCode(Reflects)]
    private List<ProgramCheck> ChecksOf<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>()
        where T : class
    {
        using var scope = services.CreateScope();
        return
        [
            .. scope.ServiceProvider.GetServices<IOptionsChangeTokenSource<T>>()
                .Select(source => source.Name ?? Options.DefaultName).Distinct(StringComparer.Ordinal)
                .Select(name => new ProgramCheck($"{typeof(T).Name} {name}".TrimEnd(), () => Prepare<T>(name))),
        ];
    }

    // What is already wrong, such as an option that this service never uses, must not block every release.
    [RequiresDynamicCode(Reflects)]
    [RequiresUnreferencedCode(Reflects)]
    private Func<string?>? Prepare<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(string name)
        where T : class
    {
        var running = Validate<T>(name, Instance.Running);
        if (running.Failure is not null)
        {
            return null;
        }

        var starting = Validate<T>(name, Instance.Starting);
        starting.ReadOptions.ForEach(FixFirstValue);
        return () =>
        {
            var mistake = Validate<T>(name, Instance.Running).FindNew(running);
            if (starting.Failure is not null)
            {
                return mistake;
            }

            if (Validate<T>(name, Instance.Starting).FindNew(starting) is { } mistakeAtStart)
            {
                return mistakeAtStart;
            }

            // With this release, the monitors and snapshots of this instance would throw.
            return mistake is null ? null : $"{RestartAdvice}: {mistake}";
        };
    }

    // Otherwise, a check could be the first reader, and the options would keep the values of a rejected release.
    private static void FixFirstValue(Action read)
    {
        try
        {
            read();
        }
        catch (Exception)
        {
            // The options stay without a value, and the application gets this exception when it reads them.
        }
    }

    [RequiresDynamicCode(Reflects)]
    [RequiresUnreferencedCode(Reflects)]
    private Findings Validate<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(
        string name, Instance instance)
        where T : class
    {
        try
        {
            using var scope = services.CreateScope();
            using var start = new StartingServices(registered, scope.ServiceProvider);
            var options = services.GetRequiredService<OptionsTrial>().Run(() => instance is Instance.Starting
                ? start.CreateFactory<T>().Create(name)
                : scope.ServiceProvider.GetRequiredService<IOptionsFactory<T>>().Create(name));
            var hasAnnotations = scope.ServiceProvider.GetServices<IValidateOptions<T>>()
                .Any(validator => ValidatesAnnotations(validator, name));
            var nested = hasAnnotations ? NestedAnnotations.FindMistakes(options) : [];
            var mistakes = nested.Select(one => $"{one.Path}: {one.Result.ErrorMessage}");
            return new Findings(Failure: null, [.. mistakes], start.ReadOptions);
        }
        catch (Exception exception)
        {
            // The code belongs to the application, and can throw any exception.
            return new Findings(exception.Message, Nested: [], ReadOptions: []);
        }
    }

    // ValidateDataAnnotations registers an internal filter, whose fields are a name and an internal adapter.
    [RequiresUnreferencedCode(Reflects)]
    private static bool ValidatesAnnotations<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(
        IValidateOptions<T> validator, string name)
        where T : class
    {
        if (validator is DataAnnotationValidateOptions<T> direct)
        {
            return string.Equals(direct.Name ?? name, name, StringComparison.Ordinal);
        }

        var fields = validator.GetType().GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(one => one.GetValue(validator)).ToList();
        return fields.Exists(one => one?.GetType().Assembly == typeof(DataAnnotationValidateOptions<T>).Assembly)
            && fields.OfType<string>().All(one => string.Equals(one, name, StringComparison.Ordinal));
    }

    private sealed record Findings(string? Failure, string[] Nested, List<Action> ReadOptions)
    {
        public string? FindNew(Findings before) =>
            Failure ?? Nested.Except(before.Nested, StringComparer.Ordinal).FirstOrDefault();
    }
}
