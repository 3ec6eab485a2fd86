using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Sampan.Inbox;

/// <summary>Likely mistakes of an application, which the defaults of 0.3 refuse and those of 0.2 only log.</summary>
internal static class Mistakes
{
    /// <summary>Logs a mistake, and returns whether the caller must refuse it.</summary>
    public static bool IsRefused(IServiceProvider services, string mistake)
    {
        if (services.GetService<ILoggerFactory>() is { } logs)
        {
            Running.Log.Mistake(logs.CreateLogger("Sampan.Sagas"), mistake);
        }

        return SampanSagaExtensions.HasDefaults03(services);
    }

    /// <summary>Logs a mistake, and throws if it is refused.</summary>
    public static void Report(IServiceProvider services, string mistake)
    {
        if (IsRefused(services, mistake))
        {
            throw new InvalidOperationException(mistake);
        }
    }
}
