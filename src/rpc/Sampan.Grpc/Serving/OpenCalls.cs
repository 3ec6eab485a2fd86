using Microsoft.AspNetCore.Http;
using Sampan.Grpc.Hosting;

namespace Sampan.Grpc.Serving;

/// <summary>
/// Counts the open calls, up to a limit. Its last quarter is kept for connections with few calls. Thread-safe.
/// </summary>
internal sealed class OpenCalls(int most)
{
    private const int FewCalls = 64;

    private int _count;

    /// <summary>Decides whether a call may begin. The numbers of open calls include it.</summary>
    public static bool Admits(int most, int all, int ofConnection, bool isStalled) =>
        !isStalled && all <= (ofConnection <= FewCalls ? most : most - (most / 4));

    /// <summary>Counts a new call. Returns false if there are too many.</summary>
    public bool TryBegin(HttpContext http)
    {
        var (ofConnection, isStalled) = http.Features.Get<ConnectionLoad>()?.BeginCall() ?? (1, false);
        var isWithin = Admits(most, Interlocked.Increment(ref _count), ofConnection, isStalled);
        if (!isWithin)
        {
            End(http, hasData: false);
        }

        return isWithin;
    }

    /// <summary>Counts the end of a call, which may have left bytes of its response in the web server.</summary>
    public void End(HttpContext http, bool hasData)
    {
        http.Features.Get<ConnectionLoad>()?.EndCall(hasData && !http.RequestAborted.IsCancellationRequested);
        Interlocked.Decrement(ref _count);
    }
}
