namespace Sampan.Connections;

/// <summary>
/// Compares a clock with those of the cluster's members, by the header <c>Date</c> of their health pages.
/// </summary>
internal static class ServerClocks
{
    // A member that answers later says little about the time.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(2);

    // The header has whole seconds, so the time is on average half a second later.
    private static readonly TimeSpan _rounding = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How far the clock is ahead of the median of the members that answer, to about a second. Null if none does.
    /// </summary>
    public static async Task<TimeSpan?> CompareAsync(
        EtcdConnection connection, TimeProvider clock, CancellationToken cancellation)
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
        };
        RenewedTls.Apply(connection.Tls, handler);
        using var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        var differences = await Task.WhenAll(connection.Endpoints.Addresses.Select(
            address => CompareAsync(client, new Uri(address, "/health"), clock, cancellation))).ConfigureAwait(false);
        var known = differences.OfType<TimeSpan>().Order().ToList();
        return known.Count > 0 ? known[known.Count / 2] : null;
    }

    private static async Task<TimeSpan?> CompareAsync(
        HttpClient client, Uri page, TimeProvider clock, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_timeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var (wall, sent) = (clock.GetUtcNow(), clock.GetTimestamp());
            using var response = await client.GetAsync(page, HttpCompletionOption.ResponseHeadersRead, either.Token)
                .ConfigureAwait(false);
            var middle = wall + (clock.GetElapsedTime(sent) / 2);
            return middle - (response.Headers.Date + _rounding);
        }
        catch (HttpRequestException)
        {
            return null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
