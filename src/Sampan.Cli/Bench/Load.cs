using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;

namespace Sampan.Cli.Bench;

/// <summary>
/// Runs clients against any etcd v3 endpoints. Each client waits for a response before it sends the next request. Run
/// once, by one caller.
/// </summary>
internal sealed class Load : IDisposable
{
    private const int FillKeysMax = 100;

    // A request may have at most 1.5 MiB.
    private const int FillBytesMax = 1 << 20;
    private const int PutOverheadBytes = 32;
    private const int FillersMax = 8;
    private const int FillTellEvery = 100_000;
    private const int ReceiveBytesMax = 64 << 20;

    // Short enough to show a pause of the servers, and long enough to read each line.
    private static readonly TimeSpan _reportInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _graceAtEnd = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _fillTimeout = TimeSpan.FromSeconds(10);

    private readonly LoadOptions _options;
    private readonly TimeProvider _time;
    private readonly GrpcChannel[] _channels;
    private readonly LoadRequests _requests;
    private readonly LoadClient[] _clients;
    private long _begun;
    private Metadata? _headers;

    /// <summary>Creates a load that has not started. Throws <see cref="LoadException"/> for a wrong option.</summary>
    public Load(LoadOptions options, TimeProvider time)
    {
        options.Validate();
        _options = options;
        _time = time;
        _requests = new LoadRequests(options);
        var count = Math.Min(options.Connections, Math.Max(options.Clients, options.Endpoints.Count));
        _channels =
        [
            .. Enumerable.Range(0, count).Select(i => GrpcClient.Connect(
                options.Endpoints[i % options.Endpoints.Count], ReceiveBytesMax, options.Tls)),
        ];
        _clients =
        [
            .. Enumerable.Range(0, options.Clients)
                .Select(i => new LoadClient(i, _channels[i % count], _requests, time)),
        ];
    }

    /// <summary>
    /// Puts the keys that are read, then measures, and reports the progress. If canceled, it ends early and returns
    /// what it has measured. Throws <see cref="LoadException"/> if it cannot put the keys.
    /// </summary>
    public async Task<LoadReport> RunAsync(TextWriter? progress, CancellationToken cancellation)
    {
        if (_options.Kind != LoadKind.Put && !_options.IsFilled)
        {
            await FillAsync(progress, cancellation);
        }

        var start = _time.GetTimestamp();
        using var over = new CancellationTokenSource(
            _options.Total > 0 ? Timeout.InfiniteTimeSpan : _options.Duration + _graceAtEnd, _time);
        var clients = Task.WhenAll(_clients.Select(client => client.RunAsync(MayBegin, over.Token, cancellation)));
        await ReportAsync(clients, start, progress, cancellation);
        await clients;
        var duration = _time.GetElapsedTime(start);
        var latencies = new LatencyHistogram();
        foreach (var client in _clients)
        {
            latencies.Add(client.Latencies);
        }

        return new LoadReport
        {
            Succeeded = latencies.Count,
            Failed = _clients.Sum(client => client.Failed),
            Duration = duration,
            Latencies = latencies,
            MostFrequentFailure = _clients.SelectMany(client => client.Failures)
                .GroupBy(failure => failure.Key, StringComparer.Ordinal)
                .MaxBy(failures => failures.Sum(failure => failure.Value))?.Key
                ?? string.Empty,
        };

        bool MayBegin() => !cancellation.IsCancellationRequested
            && (_options.Total > 0
                ? Interlocked.Increment(ref _begun) <= _options.Total
                : _time.GetElapsedTime(start) < _options.Duration);
    }

    /// <summary>
    /// Puts every key once, with many keys in a transaction. Throws <see cref="LoadException"/> if that fails.
    /// </summary>
    public async Task FillAsync(TextWriter? progress, CancellationToken cancellation)
    {
        var fillers = Math.Min(FillersMax, _channels.Length);
        var batch = Math.Clamp(
            FillBytesMax / (_options.KeyBytes + _options.ValueBytes + PutOverheadBytes), 1, FillKeysMax);
        var told = 0;
        await Task.WhenAll(Enumerable.Range(0, fillers).Select(FillPartAsync));

        // The batches are divided evenly between the tasks.
        async Task FillPartAsync(int filler)
        {
            for (var first = filler * batch; first < _options.Keys; first += fillers * batch)
            {
                await FillBatchAsync(filler, (first, Math.Min(first + batch, _options.Keys)), cancellation);
                if (progress is not null && filler == 0 && first >= told)
                {
                    told += FillTellEvery;
                    await progress.WriteLineAsync($"filling: {first} of {_options.Keys} keys", CancellationToken.None);
                }
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }
    }

    /// <summary>Logs in at the first endpoint before the run. All requests then carry the token.</summary>
    internal async Task LogInAsync(Func<GrpcChannel, CallOptions, Task<Metadata>> logIn, CancellationToken cancellation)
    {
        try
        {
            var options = new CallOptions(headers: null, (_time.GetUtcNow() + _fillTimeout).UtcDateTime, cancellation);
            _headers = await logIn(_channels[0], options);
            Array.ForEach(_clients, client => client.Headers = _headers);
        }
        catch (RpcException exception)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new LoadException(
                $"Cannot log in at {_options.Endpoints[0].Authority}: {GrpcClient.ReasonOf(exception)}", exception);
        }
    }

    private async Task FillBatchAsync(int channel, (int First, int End) keys, CancellationToken cancellation)
    {
        try
        {
            var options = new CallOptions(_headers, (_time.GetUtcNow() + _fillTimeout).UtcDateTime, cancellation);
            await _channels[channel].CreateCallInvoker()
                .AsyncUnaryCall(LoadRequests.Txn, host: null, options, _requests.Fill(keys.First, keys.End))
                .ResponseAsync;
        }
        catch (RpcException exception)
        {
            cancellation.ThrowIfCancellationRequested();
            var endpoint = _options.Endpoints[channel % _options.Endpoints.Count].Authority;
            throw new LoadException(
                $"The keys cannot be put through {endpoint}: {GrpcClient.ReasonOf(exception)}", exception);
        }
    }

    private async Task ReportAsync(Task clients, long start, TextWriter? progress, CancellationToken cancellation)
    {
        var before = 0L;
        while (progress is not null && !clients.IsCompleted && !cancellation.IsCancellationRequested)
        {
            await Task.WhenAny(clients, Task.Delay(_reportInterval, _time, cancellation));
            var done = _clients.Sum(client => client.Latencies.Count);
            var failed = _clients.Sum(client => client.Failed);
            var seconds = _time.GetElapsedTime(start).TotalSeconds;
            await progress.WriteLineAsync(
                string.Create(
                CultureInfo.InvariantCulture,
                $"{seconds,6:F1} s  {done} done, {done - before} since the last line, {failed} failed"),
                CancellationToken.None);
            before = done;
        }
    }
}
