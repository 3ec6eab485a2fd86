using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Documents;

namespace Sampan.Following;

/// <summary>
/// Follows all layers, selects their values, and keeps the last-good file and the record of this instance.
/// </summary>
internal sealed class ConfigurationFollower : IAsyncDisposable
{
    // A program that gets a tenth of a processor needs this time for its first request.
    private static readonly TimeSpan _slowStartTimeout = TimeSpan.FromSeconds(30);

    private readonly SampanConfigurationOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly EtcdSharedSession _session;
    private readonly ILayer[] _layers;
    private readonly LayerMerger _merger;
    private readonly Func<MergedValues, string?> _findMistake;
    private readonly Selection _selection;
    private readonly LastGoodFile _file;
    private readonly InstanceReport? _report;
    private readonly IReadOnlyDictionary<string, string> _labels;
    private readonly BackgroundLoops _loops;
    private readonly Meter _meter = new(EtcdConnection.TelemetryName);
    private readonly ReleaseMetrics _metrics;

    // Guards _refusal, which other threads read.
    private readonly Lock _gate = new();
    private string? _refusal;
    private IReadOnlyList<LayerValues>? _applied;

    // Values from a file are not written again: they would look newer than those that another instance has read since.
    private IReadOnlyList<LayerValues>? _restored;
    private Rejection?[] _rejected;

    /// <summary>Creates a follower that is not connected yet.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="instance">This process.</param>
    /// <param name="findMistake">Returns what is wrong with these values, or null.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    public ConfigurationFollower(
        SampanConfigurationOptions options,
        Instance instance,
        Func<MergedValues, string?> findMistake,
        TimeProvider time,
        ILogger logger)
    {
        (_options, _findMistake, _time, _logger) = (options, findMistake, time, logger);
        _merger = new LayerMerger(options, logger);
        _session = options.Session ?? new EtcdSharedSession(new EtcdConnection(options.Cluster, time, _logger));
        _loops = new BackgroundLoops(time, _logger, _session.Ending);
        var connection = _session.Connection;
        _layers =
        [
            .. options.Documents.Select(name => new DocumentLayer(connection, name, instance, time, _logger)),
            .. options.KeyPrefixes.Select(prefix => new KeysLayer(connection, prefix)),
        ];
        _rejected = new Rejection?[_layers.Length];
        _selection = new Selection(_layers.Length, values => FindMistake(_merger.Merge(values)));
        var origin = FileOrigin.Of(connection);
        _file = options.LastGoodFile is { } path
            ? new LastGoodFile(path, service: null, origin, _logger)
            : new LastGoodFile(
                LastGoodFile.DefaultPath(options.ServiceName, instance.Name), options.ServiceName, origin, _logger);

        // A program that only reads existing keys needs no right to write.
        var key = new ConfigurationKeys(connection.Root).Applied(options.ServiceName, instance.Name);
        _labels = instance.Labels;
        _report = options.Documents.Count > 0 ? new InstanceReport(_session, key, time, _logger) : null;
        _metrics = new ReleaseMetrics(_meter);
    }

    /// <summary>Why the newest values may not be in use, or null.</summary>
    public string? Failure
    {
        get
        {
            lock (_gate)
            {
                var failure = _layers.Select(layer => layer.Failure).FirstOrDefault(text => text is not null)
                    ?? _refusal ?? _loops.Failure;

                // A layer fails only after its retries, which can outlast the start with the last-good file.
                if (_session.Connection.TlsFailure is { } tls)
                {
                    var advice = $"The TLS handshake fails ({tls}); check TrustedCaFile, CertificateFile and KeyFile.";
                    return failure is null ? advice : $"{advice} {failure}";
                }

                return failure;
            }
        }
    }

    /// <summary>Why the next start needs the cluster, or null.</summary>
    public string? FileFailure => _file.Failure;

    /// <summary>The application that runs in this process, and its arguments.</summary>
    public string[] CommandLine { get; init; } = Environment.GetCommandLineArgs();

    // These commands of `dotnet ef` build the host only for its model. The other commands connect to a database, and
    // without the values of the cluster they could change the wrong one.
    private bool IsOptional => CommandLine is [_, "dbcontext", "script" or "optimize", ..]
            or [_, "migrations", "add" or "script" or "bundle" or "has-pending-model-changes", ..]
        && Path.GetFileName(CommandLine[0]) is "ef.dll";

    private string[] LayerNames => [.. _layers.Select(layer => layer.Name)];

    private string? Refusal => _selection.Rejected
        .Select((rejection, i) => rejection is null
            ? null
            : $"Release {rejection.Release} of {_layers[i].Name} was rejected: {rejection.Reason}")
        .FirstOrDefault(text => text is not null);

    /// <summary>Passes on the values in use, first those at the start and then each change.</summary>
    /// <exception cref="EtcdException">There are no values to start with.</exception>
    public async Task StartAsync(Action<MergedValues> apply, CancellationToken cancellation)
    {
        var offers = Channel.CreateBounded<(int Layer, IReadOnlyList<LayerValues> Values)>(1);
        for (var i = 0; i < _layers.Length; i++)
        {
            var number = i;
            _ = _loops.Start($"changes of {_layers[i].Name}", stop => FollowAsync(number, offers.Writer, stop));
        }

        if (await ReadFirstAsync(offers.Reader, cancellation).ConfigureAwait(false) is { } problem)
        {
            if (IsOptional && !_file.HasValues(LayerNames))
            {
                Log.StartedWithoutValues(_logger, PlainText.Line(problem));
                return;
            }

            Restore(problem);
        }

        Apply(apply);
        _ = _loops.Start("selection of the configuration", stop => SelectAsync(offers.Reader, apply, stop));
        if (_report is not null)
        {
            _ = _loops.Start("report of the releases in use", _report.RunAsync);
        }
    }

    /// <summary>
    /// Stops following the cluster. Ends the session and its connection, unless the program uses them too.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync().ConfigureAwait(false);
        _meter.Dispose();
        _merger.Dispose();
        if (_session != _options.Session)
        {
            await _session.DisposeAsync().ConfigureAwait(false);
            _session.Connection.Dispose();
        }
    }

    private string? FindMistake(MergedValues merged) => merged.Mistake ?? _findMistake(merged);

    private void Restore(string problem)
    {
        // The file is for an outage. With wrong credentials, the instance would pass its readiness probe without ever
        // registering, and a rolling update would replace all instances that work.
        foreach (var layer in _layers)
        {
            if (layer.Refusal is { IsAccessDenied: true } denial)
            {
                throw new EtcdException(
                    $"The cluster denies access to {layer.Name} ({denial.Message}); check UserName, Password and the "
                    + "user's permissions.",
                    denial.Code,
                    denial);
            }
        }

        _restored = _file.ReadInstead(LayerNames, problem, isAnswered: _selection.IsComplete);
        _selection.Restore(_restored);

        // The values were correct in the last run, but that run can have had another key.
        var merged = _merger.Merge(_selection.Accepted ?? _restored);
        if (merged.Unreadable.Count + merged.Omitted.Count > 0 && FindMistake(merged) is { } mistake)
        {
            throw _merger.CannotRestore(mistake);
        }
    }

    private async Task FollowAsync(
        int layer, ChannelWriter<(int Layer, IReadOnlyList<LayerValues> Values)> offers, CancellationToken stop)
    {
        // If it fails, the next start reads the layer from the beginning.
        await using var end = _layers[layer].ConfigureAwait(false);
        while (true)
        {
            var values = await _layers[layer].ReadNextAsync(stop).ConfigureAwait(false);
            await offers.WriteAsync((layer, values), stop).ConfigureAwait(false);
        }
    }

    private async Task SelectAsync(
        ChannelReader<(int Layer, IReadOnlyList<LayerValues> Values)> offers,
        Action<MergedValues> apply,
        CancellationToken stop)
    {
        while (true)
        {
            Apply(apply);
            var (layer, values) = await offers.ReadAsync(stop).ConfigureAwait(false);
            _selection.Offer(layer, values);
        }
    }

    // Returns why there are no values, or null. Without a last-good file the program could only end, so it waits longer
    // for an answer that is late.
    private async Task<string?> ReadFirstAsync(
        ChannelReader<(int Layer, IReadOnlyList<LayerValues> Values)> offers, CancellationToken stop)
    {
        if (!await TryCompleteAsync(offers, _options.StartTimeout, stop).ConfigureAwait(false)
            && (IsOptional || _file.HasValues(LayerNames) || _layers.Any(layer => layer.Refusal is not null)
                || !await TryCompleteAsync(offers, _slowStartTimeout, stop).ConfigureAwait(false)))
        {
            return Failure ?? "The cluster did not answer in time.";
        }

        await _merger.CheckKeyAsync(_selection.Main, _session.Connection, stop).ConfigureAwait(false);

        // Running instances keep an earlier release when they reject a new one, so this one also begins with it.
        for (var i = 0; i < _layers.Length && _selection.Accepted is null; i++)
        {
            _selection.Extend(i, await _layers[i].ReadEarlierAsync(stop).ConfigureAwait(false));
        }

        return _selection.Accepted is null ? Refusal : null;
    }

    // Waits until all layers are known.
    private async Task<bool> TryCompleteAsync(
        ChannelReader<(int Layer, IReadOnlyList<LayerValues> Values)> offers,
        TimeSpan timeout,
        CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        try
        {
            while (!_selection.IsComplete)
            {
                var (layer, values) = await offers.ReadAsync(either.Token).ConfigureAwait(false);
                _selection.Offer(layer, values);
            }

            return true;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return false;
        }
    }

    private void Apply(Action<MergedValues> apply)
    {
        var accepted = _selection.Accepted ?? [];
        if (accepted != _applied)
        {
            var merged = _merger.Merge(accepted);
            if (merged.Omitted.Count > 0)
            {
                Log.SecretsOmitted(_logger, PlainText.Line(string.Join(", ", merged.Omitted)));
            }

            apply(merged);
            LogChanges(accepted);
            _applied = accepted;
            if (accepted != _restored)
            {
                _file.Write(ContentOf(accepted));
            }
        }

        for (var i = 0; i < _layers.Length; i++)
        {
            if (_selection.Rejected[i] is { } rejection && rejection != _rejected[i])
            {
                Log.ReleaseRejected(_logger, _layers[i].Name, rejection.Release, PlainText.Line(rejection.Reason));
            }
        }

        _rejected = [.. _selection.Rejected];
        lock (_gate)
        {
            _refusal = Refusal;
        }

        var record = RecordOf(accepted);
        _metrics.Update(record);
        _report?.Write(record);
    }

    private void LogChanges(IReadOnlyList<LayerValues> accepted)
    {
        for (var i = 0; i < _layers.Length; i++)
        {
            if (!accepted[i].IsSameAs(_applied?[i]))
            {
                Log.ReleaseUsed(_logger, _layers[i].Name, accepted[i].Release);
            }
        }
    }

    private LastGoodValues ContentOf(IReadOnlyList<LayerValues> accepted)
    {
        var content = new LastGoodValues { Service = _options.ServiceName };
        for (var i = 0; i < _layers.Length; i++)
        {
            content.Layers[_layers[i].Name] = new LastGoodLayer
            {
                Release = accepted[i].Release,
                Values = SettingNames.Sort(accepted[i].Values),
            };
        }

        return content;
    }

    private ReleasesInUse RecordOf(IReadOnlyList<LayerValues> accepted)
    {
        var record = new ReleasesInUse { Labels = _labels };
        for (var i = 0; i < _options.Documents.Count; i++)
        {
            record.Releases[_layers[i].Name] = accepted[i].Release;
            if (_selection.Rejected[i] is { } rejection)
            {
                record.Rejected[_layers[i].Name] = rejection;
            }
        }

        return record;
    }
}
