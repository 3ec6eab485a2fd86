using Npgsql;

namespace Sampan.Sharding;

/// <summary>
/// Asks all servers for the database of a shard until one has it. Each question starts a process on the server, so all
/// waiting requests share one search. A server that does not answer delays no other.
/// </summary>
internal sealed class ShardSearch(ShardPools pools, ShardMap map, ShardRoute failed, TimeProvider time)
{
    private const int IntervalsPerWait = 20;

    private static readonly TimeSpan _placeInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan _otherInterval = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource<string?> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards _answers.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _answers = new(StringComparer.Ordinal);

    /// <summary>The server that has the database; null if none had it within the map's timeout.</summary>
    public Task<string?> Result => _result.Task;

    /// <summary>The last answer of each server.</summary>
    public string Answers
    {
        get
        {
            lock (_gate)
            {
                return string.Join("; ", map.Servers.Keys.Select(
                    server => $"{server}: {_answers.GetValueOrDefault(server, "no answer")}"));
            }
        }
    }

    /// <summary>Searches. <see cref="Result"/> has the outcome, also an unexpected exception.</summary>
    public async Task RunAsync()
    {
        using var end = new CancellationTokenSource(map.MoveTimeout, time);
        var all = Task.WhenAll(map.Servers.Keys.Select(server => AskAsync(server, end.Token)));
        await Task.WhenAny(all, Result).ConfigureAwait(false);
        if (all.Exception is { } failure)
        {
            _result.TrySetException(failure.InnerExceptions);
        }

        _result.TrySetResult(null);
        await end.CancelAsync().ConfigureAwait(false);
    }

    private async Task AskAsync(string server, CancellationToken end)
    {
        var interval = map.Places.GetValueOrDefault(failed.Shard, []).Contains(server)
            ? _placeInterval
            : _otherInterval;
        var begin = time.GetTimestamp();
        while (true)
        {
            try
            {
                // A pooled connection would not prove that the database still has this name.
                var route = failed with { Server = server, IsPooled = false };
                var connection = await pools.OpenAsync(route, isReadOnly: false, isAsync: true, reused: null, end)
                    .ConfigureAwait(false);
                _result.TrySetResult(server);
                await connection.DisposeAsync().ConfigureAwait(false);
                return;
            }
            catch (NpgsqlException exception)
            {
                lock (_gate)
                {
                    _answers[server] = ShardPools.IsMissing(exception)
                        && exception.SqlState is not PostgresErrorCodes.ObjectNotInPrerequisiteState
                        ? "no such database"
                        : exception.Message;
                }
            }

            // A long move needs the servers' CPU time more than a quick answer.
            var share = time.GetElapsedTime(begin) / IntervalsPerWait;
            await Task.Delay(share > interval ? share : interval, time, end).ConfigureAwait(false);
        }
    }
}
