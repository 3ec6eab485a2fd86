namespace Sampan.Server.Gateways.Consul.Queries;

/// <summary>
/// Executes queries. With the parameter <c>index</c>, a query waits until its result has changed after that revision.
/// Any thread.
/// </summary>
internal sealed class BlockingQueries : IAsyncDisposable
{
    private static readonly TimeSpan _waitDefault = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _waitMax = TimeSpan.FromMinutes(10);

    private readonly TimeProvider _time;
    private readonly RangeChanges[] _changes;

    /// <summary>Creates it for keys with these prefixes.</summary>
    public BlockingQueries(EtcdConnection connection, IEnumerable<string> prefixes, TimeProvider time) =>
        (_changes, _time) = ([.. prefixes.Select(prefix => new RangeChanges(connection, prefix))], time);

    /// <summary>Executes a query. Returns its result with the index that the client gives to the next query.</summary>
    public async Task<ConsulResponse> RunAsync(
        ConsulRequest request, Func<CancellationToken, Task<QueryResult>> read, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted, cancellation);
        return await RunUntilAsync(request, read, either.Token).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var changes in _changes)
        {
            await changes.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<ConsulResponse> RunUntilAsync(
        ConsulRequest request, Func<CancellationToken, Task<QueryResult>> read, CancellationToken cancellation)
    {
        var known = (long)Math.Min(request.Number("index") ?? 0, long.MaxValue);
        var wait = request.Duration("wait") is { } given && given > TimeSpan.Zero ? given : _waitDefault;
        var result = await read(cancellation).ConfigureAwait(false);

        // After the restore of a backup, the client can know a revision that does not exist yet.
        if (known == 0 || result.LastChange > known || result.Revision < known)
        {
            return result.Response.At(result.Revision);
        }

        var since = result.IsComplete ? result.Revision : known;
        using var limit = new CancellationTokenSource(wait < _waitMax ? wait : _waitMax, _time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var waiting = result.Ranges.Select(range => ChangesOf(range).WaitAsync(range, since, end.Token)).ToList();
        var first = await Task.WhenAny(waiting).ConfigureAwait(false);
        var hasChanged = first.IsCompletedSuccessfully;
        await end.CancelAsync().ConfigureAwait(false);
        Task ended = Task.WhenAll(waiting);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        if (!hasChanged)
        {
            return result.Response.At(known);
        }

        result = await read(cancellation).ConfigureAwait(false);
        return result.Response.At(result.Revision);
    }

    private RangeChanges ChangesOf(EtcdRange range) => Array.Find(_changes, changes => changes.Covers(range))
        ?? throw new InvalidOperationException($"nothing follows {range}");
}
