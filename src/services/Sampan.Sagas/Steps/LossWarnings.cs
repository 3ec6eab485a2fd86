using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Json;

namespace Sampan.Steps;

/// <summary>Logs what JSON loses of messages, inputs and results. Any thread.</summary>
internal static class LossWarnings
{
    // A service can answer sagas without registering anything, so its JSON options identify the application.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> _watched = [];

    /// <summary>Logs each value that a type does not read back. With the defaults of 0.3, it throws.</summary>
    public static void ReportUnread(IServiceProvider provider, ILogger logger, string subject, JsonTypeInfo type)
    {
        foreach (var loss in UnreadValues.Find(type))
        {
            if (SampanSagaExtensions.DefaultsOf(provider).Has(DefaultCase.UnreadableJsonValue))
            {
                throw new InvalidOperationException($"In {subject}, JSON loses {loss}");
            }

            Running.Log.UnreadValue(logger, subject, loss);
        }
    }

    /// <summary>Returns the application's JSON options, which now log the lost properties of derived results.</summary>
    public static JsonSerializerOptions? ForResults(IServiceProvider? provider) =>
        ResultType.OptionsOf(provider) is { } json ? _watched.GetOrAdd(json, Watch, provider) : null;

    private static JsonSerializerOptions Watch(JsonSerializerOptions json, IServiceProvider? provider)
    {
        var logger = provider?.GetService<ILoggerFactory>()?.CreateLogger("Sampan.Sagas");
        var reported = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        return DerivedValues.Watch(json, DerivedValues.FindLostProperty, (_, loss) =>
        {
            if (logger is not null && reported.TryAdd(loss, value: true))
            {
                Running.Log.UnreadValue(logger, "the result of a step", loss);
            }
        });
    }
}
