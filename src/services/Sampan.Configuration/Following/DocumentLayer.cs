using Microsoft.Extensions.Logging;
using Sampan.Documents;

namespace Sampan.Following;

/// <summary>
/// A document. The instance uses the release of the rollout if it belongs to it, and otherwise the main one.
/// </summary>
internal sealed class DocumentLayer : ILayer
{
    // Each one is a request, and a program that starts waits for them.
    private const int EarlierMax = 10;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);
    private static readonly LayerValues _empty = new(
        Release: 0, new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase));

    private readonly Instance _instance;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConfigurationKeys _keys;
    private readonly KeyRangeCache _cache;
    private readonly DocumentReader _reader;

    // Guards _failure, which other threads read.
    private readonly Lock _gate = new();
    private string? _failure;

    public DocumentLayer(
        EtcdConnection connection, string document, Instance instance, TimeProvider time, ILogger logger)
    {
        (Name, _instance, _time, _logger) = (document, instance, time, logger);
        _keys = new ConfigurationKeys(connection.Root);
        _reader = new DocumentReader(connection, document);
        _cache = new KeyRangeCache(connection, EtcdRange.Key(_keys.Current(document)));
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <inheritdoc/>
    public string? Failure
    {
        get
        {
            lock (_gate)
            {
                return _failure ?? _cache.Failure?.Message;
            }
        }
    }

    /// <inheritdoc/>
    public EtcdException? Refusal => _cache.Failure is { IsTimeout: false } failure ? failure : null;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LayerValues>> ReadNextAsync(CancellationToken cancellation)
    {
        var update = await _cache.ReadNextAsync(cancellation).ConfigureAwait(false);
        while (true)
        {
            try
            {
                var values = await ReadAsync(update.Keys, cancellation).ConfigureAwait(false);
                SetFailure(null);
                return values;
            }
            catch (EtcdException exception)
            {
                SetFailure(exception.Message);
                update = await NewerAsync(update, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LayerValues>> ReadEarlierAsync(CancellationToken cancellation)
    {
        var found = new List<LayerValues>();
        try
        {
            var (state, _) = await _reader.ReadStateAsync(cancellation).ConfigureAwait(false);
            var release = await _reader.ReadReleaseAsync(state.Release, cancellation).ConfigureAwait(false);
            while (release.Base > 0 && found.Count < EarlierMax)
            {
                var number = release.Base;
                release = await _reader.ReadReleaseAsync(number, cancellation).ConfigureAwait(false);
                found.Add(new LayerValues(number, release.Values));
            }
        }
        catch (EtcdException)
        {
            // The cluster does not answer any more.
        }
        catch (PublishException)
        {
            // Older releases were deleted.
        }

        return found;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    private async Task<IReadOnlyList<LayerValues>> ReadAsync(EtcdKeys keys, CancellationToken cancellation)
    {
        if (keys.Find(_keys.Current(Name)) is not { } current)
        {
            return [_empty];
        }

        var state = RecordReader.Require(current, DocumentJson.Readable.DocumentState);
        var numbers = state.Rollout is { } rollout && rollout.Contains(_instance.Name, _instance.Labels)
            ? new[] { rollout.Release, state.Release }
            : [state.Release];
        var found = new List<LayerValues>();
        foreach (var number in numbers)
        {
            found.Add(await ReadReleaseAsync(number, cancellation).ConfigureAwait(false));
        }

        return found;
    }

    private async Task<LayerValues> ReadReleaseAsync(int number, CancellationToken cancellation)
    {
        if (number == 0)
        {
            return _empty;
        }

        var found = await _reader.Releases.FindAsync(number, cancellation).ConfigureAwait(false)
            ?? throw new EtcdException(
                $"The key {_keys.Release(Name, number)} does not exist, or needs a release that does not.");
        return new LayerValues(number, found.Values);
    }

    // Waits for the next attempt, or for a change that comes first.
    private async Task<EtcdUpdate> NewerAsync(EtcdUpdate update, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_retryDelay, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await _cache.ReadNextAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return update;
        }
    }

    private void SetFailure(string? failure)
    {
        lock (_gate)
        {
            if (failure is not null && _failure is null)
            {
                Log.LayerUnreadable(_logger, Name, failure);
            }

            _failure = failure;
        }
    }
}
