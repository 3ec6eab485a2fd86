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
        ended => ended.Exception?.InnerException is not RpcException
        {
            StatusCode: StatusCode.Unavailable or StatusCode.DeadlineExceeded,
        },
        ended => $"{ended.Exception?.InnerException?.Message}",
        what: "an answer");
}
