using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Base;

namespace Sampan.Inbox;

/// <summary>Likely mistakes of an application, which are refused if the defaults have their case.</summary>
internal static class Mistakes
{
    /// <summary>Logs a mistake.</summary>
    public static void Log(IServiceProvider services, string mistake)
    {
        if (services.GetService<ILoggerFactory>() is { } logs)
        {
            Running.Log.Mistake(logs.CreateLogger("Sampan.Sagas"), mistake);
        }
    }

    /// <summary>Logs a mistake, and returns whether the caller must refuse it.</summary>
    public static bool IsRefused(IServiceProvider services, DefaultCase defaultCase, string mistake)
    {
        Log(services, mistake);
        return SampanSagaExtensions.DefaultsOf(services).Has(defaultCase);
    }

    /// <summary>Logs a mistake, and throws if it is refused.</summary>
    public static void Report(IServiceProvider services, DefaultCase defaultCase, string mistake)
    {
        if (IsRefused(services, defaultCase, mistake))
        {
            throw new InvalidOperationException(mistake);
        }
    }
}
