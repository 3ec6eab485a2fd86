using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Json;

namespace Sampan.Steps;

/// <summary>Reports what JSON loses of messages, inputs and results. Any thread.</summary>
internal static class LossWarnings
{
    // A service can answer sagas without registering anything, so its JSON options identify the application.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> _watched = [];

    /// <summary>Throws if a type does not read back all of its values.</summary>
    public static void RequireReadable(string subject, JsonTypeInfo type)
    {
        if (string.Join(" JSON loses ", UnreadValues.Find(type)) is { Length: > 0 } losses)
        {
            throw new InvalidOperationException($"In {subject}, JSON loses {losses}");
        }
    }

    /// <summary>Returns the application's JSON options, which log the lost properties of derived results.</summary>
    public static JsonSerializerOptions? ForResults(IServiceProvider? provider) =>
        StepResultType.OptionsOf(provider) is { } json ? _watched.GetOrAdd(json, Watch, provider) : null;

    private static JsonSerializerOptions Watch(JsonSerializerOptions json, IServiceProvider? provider)
    {
        var logger = provider?.GetService<ILoggerFactory>()?.CreateLogger("Sampan.Sagas");
        var reported = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        return DerivedValues.Watch(json, DerivedValues.FindLostProperty, (_, loss) =>
        {
            if (logger is not null && reported.TryAdd(loss, value: true))
            {
                Running.Log.PartialResult(logger, loss);
            }
        });
    }
}
