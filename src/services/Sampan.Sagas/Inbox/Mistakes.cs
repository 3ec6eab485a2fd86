using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Sampan.Inbox;

/// <summary>Likely mistakes of an application, which the defaults of 0.3 refuse and those of 0.2 only log.</summary>
internal static class Mistakes
{
    /// <summary>Returns whether the caller must refuse the mistake. Otherwise it has been logged.</summary>
    public static bool IsRefused(IServiceProvider services, string mistake)
    {
        if (SampanSagaExtensions.HasDefaults03(services))
        {
            return true;
        }

        if (services.GetService<ILoggerFactory>() is { } logs)
        {
            Running.Log.Mistake(logs.CreateLogger("Sampan.Sagas"), mistake);
        }

        return false;
    }

    /// <summary>Throws or logs.</summary>
    public static void Report(IServiceProvider services, string mistake)
    {
        if (IsRefused(services, mistake))
        {
            throw new InvalidOperationException(mistake);
        }
    }
}
