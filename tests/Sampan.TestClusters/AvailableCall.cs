using Grpc.Core;
using Sampan.TestSupport;

namespace Sampan.TestClusters;

/// <summary>Retries a call while the member is starting or has no leader, as etcd's clients do.</summary>
public static class AvailableCall
{
    /// <summary>Returns the first answer. Fails with the last error at the time limit of <see cref="Poll"/>.</summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call) => await await Poll.UntilAsync(
        async () =>
        {
            var calling = call();
            await ((Task)calling).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return calling;
        },
        ended => ended.Exception?.InnerException is not RpcException failure || !IsUnanswered(failure),
        ended => $"{ended.Exception?.InnerException?.Message}",
        what: "an answer");

    // A starting member accepts connections before it answers their pings, which the client reports as Internal.
    private static bool IsUnanswered(RpcException failure) =>
        failure.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded
        || failure.InnerException is HttpRequestException { InnerException: HttpProtocolException };
}
