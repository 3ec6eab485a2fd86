using Microsoft.Extensions.Logging;
using Sampan.Documents;
using Sampan.Following;
using Sampan.Sharding;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// Keeps a proxy at the state of a shard map. It is an instance of the map's document, and reports a release as in use
/// only after the file is written and the program has succeeded. So a move closes a shard only after it is paused.
/// </summary>
internal sealed class MapFollower(FollowOptions options, ClusterAccess cluster, ILogger logger) : IDisposable
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);

    private readonly string _document = ShardMap.DocumentOf(options.Map);
    private readonly ProxyFile _file = new(options);
    private readonly ProxyProgram _program = new(options, cluster.Time);
    private readonly AnnouncedMoves _moves = new(options.PauseTimeout, cluster.Time, logger);
    private readonly long _started = cluster.Time.GetTimestamp();

    // The newest map that was accepted, its release, and a newer release that was rejected.
    private ShardMap? _map;
    private int _release;
    private Rejection? _rejected;

    // What the proxy has, or null if that is unknown; the last release that it had; and why a change has failed.
    private ProxyState? _applied;
    private int _used;
    private string? _failure;

    /// <summary>Runs until it is canceled. Paused shards stay paused, so that a restart disturbs no move.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var (connection, time) = (cluster.Connection, cluster.Time);
        var name = $"{Instance.DefaultName(host: null)}:{options.File}";
        var instance = Instance.Of(new SampanConfigurationOptions { Instance = name }, options.Format, host: null);
        var session = new EtcdSharedSession(connection);
        var layer = new DocumentLayer(connection, _document, instance, time, logger);
        var report = new InstanceReport(
            session, new ConfigurationKeys(connection.Root).Applied(options.Format, name), time, logger);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var (reporting, next) = (report.RunAsync(end.Token), layer.ReadNextAsync(end.Token));
        try
        {
            // Moves wait for this instance from now on.
            report.Write(Record());
            while (true)
            {
                if (next.IsCompleted)
                {
                    Take((await next.ConfigureAwait(false))[0]);
                    next = layer.ReadNextAsync(end.Token);
                }

                if (await TryApplyAsync(next, stop).ConfigureAwait(false))
                {
                    report.Write(Record());
                    await WaitAsync([next], NextAttempt(), stop).ConfigureAwait(false);
                }

                stop.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The user has ended it.
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(reporting, next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await layer.DisposeAsync().ConfigureAwait(false);
            await session.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _moves.Dispose();

    private void Take(LayerValues release)
    {
        try
        {
            var map = release.Release > 0
                ? ShardMapReader.Read(options.Map, release.Values)
                : throw new FormatException(
                    $"There is no shard map {options.Map} yet; `sampan shards create {options.Map}` creates it.");
            ShardMapReader.CheckCount(_map, map);
            _ = _file.TextOf(map, shard => map.Places[shard][0]);
            if (options.Format is FollowOptions.PgBouncer)
            {
                _moves.Update(map, hasSkipped: release.Release > _release + 1);
            }

            (_map, _release, _rejected) = (map, release.Release, null);
        }
        catch (FormatException exception)
        {
            _rejected = new Rejection { Release = release.Release, Reason = PlainText.Line(exception.Message) };
            Log.MapRejected(logger, release.Release, _document, _rejected.Reason);
        }
    }

    // Returns false if the program was interrupted, because the state that it was given is outdated.
    private async Task<bool> TryApplyAsync(Task next, CancellationToken stop)
    {
        if (await WantedAsync().ConfigureAwait(false) is not { } wanted)
        {
            return true;
        }

        if (wanted != _applied)
        {
            _applied = null;
            using var outdated = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var applying = ApplyAsync(wanted, outdated.Token);

            // A pause waits for running transactions, and new ones wait behind it. It must not outlast its move.
            if (wanted.Paused.Length > 0)
            {
                await WaitAsync([applying, next], Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
                if (!applying.IsCompleted)
                {
                    await outdated.CancelAsync().ConfigureAwait(false);
                    await ((Task)applying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    return false;
                }
            }

            SetResult(wanted, await applying.ConfigureAwait(false));
        }

        _used = _applied is null ? _used : _release;
        return true;
    }

    private async Task<ProxyState?> WantedAsync()
    {
        if (_map is not { } map)
        {
            // An earlier follower can have left a shard paused. Without a map, its file stays as it is.
            return cluster.Time.GetElapsedTime(_started) >= options.PauseTimeout && File.Exists(options.File)
                ? new ProxyState(Text: null, Paused: string.Empty)
                : null;
        }

        await _moves.AdvanceAsync(map).ConfigureAwait(false);
        return new ProxyState(
            _file.TextOf(map, shard => _moves.ServerOf(map, shard)),
            string.Join(' ', _moves.Paused.Select(map.DatabaseOf)));
    }

    // Returns why it has failed, or null.
    private async Task<string?> ApplyAsync(ProxyState state, CancellationToken cancellation)
    {
        try
        {
            if (state.Text is not null)
            {
                _file.Write(state.Text);
            }
        }
        catch (IOException exception)
        {
            return $"{options.File} cannot be written: {exception.Message}";
        }
        catch (UnauthorizedAccessException exception)
        {
            return $"{options.File} cannot be written: {exception.Message}";
        }

        return await _program.RunAsync(state.Paused, cancellation).ConfigureAwait(false);
    }

    private void SetResult(ProxyState state, string? failure)
    {
        if (failure is null)
        {
            _applied = state;
            Log.MapApplied(logger, options.Format, _release, state.Paused.Length > 0 ? state.Paused : "none");
        }
        else if (!string.Equals(failure, _failure, StringComparison.Ordinal))
        {
            Log.MapNotApplied(logger, options.Format, failure);
        }

        _failure = failure;
    }

    private ReleasesInUse Record()
    {
        var record = new ReleasesInUse { Releases = { [_document] = _used } };
        if ((_rejected ?? (_failure is null ? null : new() { Release = _release, Reason = _failure })) is { } rejection)
        {
            record.Rejected[_document] = rejection;
        }

        return record;
    }

    private TimeSpan NextAttempt() => _failure is not null ? _retryDelay
        : _map is null && _applied is null && File.Exists(options.File)
            ? TimeSpan.FromTicks(Math.Max(0, (options.PauseTimeout - cluster.Time.GetElapsedTime(_started)).Ticks))
            : Timeout.InfiniteTimeSpan;

    private async Task WaitAsync(Task[] tasks, TimeSpan limit, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAny([.. tasks, .. _moves.Searches, Task.Delay(limit, cluster.Time, end.Token)])
            .ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>The content of the file, and the paused databases with spaces between them.</summary>
    private sealed record ProxyState(string? Text, string Paused);
}
