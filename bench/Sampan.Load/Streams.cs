using System.Buffers.Binary;
using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Cli.Bench;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Load;

/// <summary>Measures watches and leases of three members of Sampan and of etcd, alternately.</summary>
internal sealed class Streams
{
    private const int Connections = 8;
    private const int WatchStreams = 100;
    private const int WatchersPerStream = 10;
    private const int Writers = 16;
    private const int GrantCallers = 64;
    private const int Leases = 1000;
    private const int LeasesPerClient = 100;
    private const int ReceiveBytesMax = 16 << 20;
    private const long LeaseSeconds = 600;

    // Until then, the servers compile their code, and the load does, too.
    private static readonly TimeSpan _warming = TimeSpan.FromSeconds(6);

    // Between two renewals of a client at rest.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private static readonly ByteString _key = ByteString.CopyFromUtf8("watched");

    /// <summary>The method of a stream of watches.</summary>
    public static readonly Method<WatchRequest, WatchResponse> Watch = Duplex(
        "etcdserverpb.Watch", "Watch", WatchRequest.Parser, WatchResponse.Parser);

    private static readonly Method<LeaseKeepAliveRequest, LeaseKeepAliveResponse> _keepAlive = Duplex(
        "etcdserverpb.Lease", "LeaseKeepAlive", LeaseKeepAliveRequest.Parser, LeaseKeepAliveResponse.Parser);

    private readonly BootTimeProvider _time = new();
    private readonly int _runs;
    private readonly TimeSpan _duration;
    private readonly string _workload;

    private Streams(int runs, TimeSpan duration, string workload)
    {
        _runs = runs;
        _duration = duration;
        _workload = workload;
    }

    /// <summary>Returns the command.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds)
    {
        var workload = new Option<string>("--workload")
        {
            Description = "Measures only the workloads whose name contains this text.",
            DefaultValueFactory = _ => string.Empty,
        };
        var command = new Command(
            "streams",
            "Measures three members of Sampan and of etcd, alternately: events to 1,000 watchers of one key, grants\n"
            + "of leases, and 1,000 leases that are kept alive.")
        {
            runs, seconds, workload,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var streams = new Streams(
                parsed.GetValue(runs),
                TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                parsed.GetValue(workload) ?? string.Empty);
            var text = await streams.RunAsync(cancellation);
            await Console.Out.WriteLineAsync(text, cancellation);
            return 0;
        });
        return command;
    }

    private Task<string> RunAsync(CancellationToken cancellation) => AlternateRuns.MeasureAsync(
        _runs, started => MeasureAsync(started, cancellation), cancellation);

    private async Task MeasureAsync(AlternateRuns.StartedCluster started, CancellationToken cancellation)
    {
        var (cluster, isPeer, _, results) = started;
        GrpcChannel[] channels =
        [
            .. Enumerable.Range(0, Connections).Select(number => GrpcClient.Connect(
                ServerCluster.Endpoints[number % ServerCluster.Endpoints.Count], ReceiveBytesMax)),
        ];
        try
        {
            (string Name, Func<GrpcChannel[], Counts, CancellationToken, Task> Run)[] workloads =
            [
                ("event to one of 1,000 watchers of a key, 1 writer", (some, counts, ended) =>
                    WatchAsync(some, counts, writers: 1, ended)),
                ($"event to one of 1,000 watchers of a key, {Writers} writers", (some, counts, ended) =>
                    WatchAsync(some, counts, Writers, ended)),
                ("lease grant, 64 callers", GrantAsync),
                ("keep-alive, 1,000 clients with one lease each", (some, counts, ended) =>
                    KeepAliveAsync(some, counts, leasesPerClient: 1, ended)),
                ($"keep-alive, {Leases / LeasesPerClient} clients with {LeasesPerClient} leases each",
                    (some, counts, ended) => KeepAliveAsync(some, counts, LeasesPerClient, ended)),
                ("keep-alive every 5 s, 1,000 clients", KeepAlivePeriodicallyAsync),
            ];
            foreach (var (name, run) in workloads.Where(one => one.Name.Contains(_workload, StringComparison.Ordinal)))
            {
                await RunAsync(channels, run, new Counts(), _warming, cancellation);
                var counts = new Counts();
                var cpu = cluster.CpuSeconds;
                var load = Environment.CpuUsage.TotalTime;
                var seconds = await RunAsync(channels, run, counts, _duration, cancellation);
                var done = Math.Max(1, counts.Latencies.Count);
                var one = new Measurement
                {
                    Workload = name,
                    System = isPeer ? "etcd" : "Sampan",
                    Rate = counts.Latencies.Count / seconds,
                    P50 = counts.Latencies.Quantile(0.5),
                    P99 = counts.Latencies.Quantile(0.99),
                    CpuMicroseconds = (cluster.CpuSeconds - cpu) * 1e6 / done,
                    Failed = counts.Failed,
                };
                results.Add(one);
                await Console.Error.WriteLineAsync(
                    string.Create(
                    CultureInfo.InvariantCulture,
                    $"{(isPeer ? "etcd" : "sampan")} {name}: {one.Rate:F0}/s p50 {one.P50:F2} p99 {one.P99:F1} ms, "
                    + $"CPU {one.CpuMicroseconds:F1} us, and "
                    + $"{(Environment.CpuUsage.TotalTime - load).TotalMicroseconds / done:F1} us of the load"),
                    cancellation);
            }
        }
        finally
        {
            Array.ForEach(channels, channel => channel.Dispose());
        }
    }

    // Returns the duration in seconds.
    private async Task<double> RunAsync(
        GrpcChannel[] channels,
        Func<GrpcChannel[], Counts, CancellationToken, Task> run,
        Counts counts,
        TimeSpan duration,
        CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(duration, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var begun = _time.GetTimestamp();
        await run(channels, counts, ended.Token);
        return _time.GetElapsedTime(begun).TotalSeconds;
    }

    // Writers put the time into the key, so that each event shows how long it took.
    private async Task WatchAsync(GrpcChannel[] channels, Counts counts, int writers, CancellationToken ended)
    {
        var created = new CountdownEvent(WatchStreams * WatchersPerStream);
        var isReady = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var closing = ended.Register(() => isReady.TrySetCanceled(ended));
        var watching = Enumerable.Range(0, WatchStreams).Select(number => GuardAsync(counts, async () =>
        {
            using var call = channels[number % Connections].CreateCallInvoker()
                .AsyncDuplexStreamingCall(Watch, host: null, new CallOptions(cancellationToken: ended));
            for (var i = 0; i < WatchersPerStream; i++)
            {
                await call.RequestStream.WriteAsync(
                    new WatchRequest { CreateRequest = new WatchCreateRequest { Key = _key } }, ended);
            }

            await foreach (var response in call.ResponseStream.ReadAllAsync(ended))
            {
                if (response.Created && created.Signal())
                {
                    isReady.TrySetResult();
                }

                if (response.Events.Count > 0)
                {
                    counts.Add(_time, response.Events);
                }
            }
        }, ended)).ToArray();
        var writing = Enumerable.Range(0, writers).Select(number => GuardAsync(counts, async () =>
        {
            await isReady.Task;
            var value = new byte[sizeof(long)];
            while (!ended.IsCancellationRequested)
            {
                BinaryPrimitives.WriteInt64LittleEndian(value, _time.GetTimestamp());
                await channels[number % Connections].CallAsync<PutRequest, PutResponse>(
                    new PutRequest { Key = _key, Value = ByteString.CopyFrom(value) },
                    new CallOptions(cancellationToken: ended));
            }
        }, ended)).ToArray();
        await Task.WhenAll([.. writing, .. watching]);
        created.Dispose();
    }

    private Task GrantAsync(GrpcChannel[] channels, Counts counts, CancellationToken ended) =>
        Task.WhenAll(Enumerable.Range(0, GrantCallers).Select(number => GuardAsync(counts, async () =>
        {
            while (!ended.IsCancellationRequested)
            {
                var begun = _time.GetTimestamp();
                await channels[number % Connections].CallAsync<LeaseGrantRequest, LeaseGrantResponse>(
                    new LeaseGrantRequest { TTL = LeaseSeconds }, new CallOptions(cancellationToken: ended));
                counts.Add(_time, begun);
            }
        }, ended)));

    // As etcd's own client does, a client keeps all its leases alive on one stream, and sends the requests together.
    private Task KeepAliveAsync(GrpcChannel[] channels, Counts counts, int leasesPerClient, CancellationToken ended) =>
        Task.WhenAll(Enumerable.Range(0, Leases / leasesPerClient).Select(number => GuardAsync(counts, async () =>
        {
            var channel = channels[number % Connections];
            var requests = new LeaseKeepAliveRequest[leasesPerClient];
            for (var i = 0; i < requests.Length; i++)
            {
                var lease = await channel.CallAsync<LeaseGrantRequest, LeaseGrantResponse>(
                    new LeaseGrantRequest { TTL = LeaseSeconds }, new CallOptions(cancellationToken: ended));
                requests[i] = new LeaseKeepAliveRequest { ID = lease.ID };
            }

            using var call = channel.CreateCallInvoker()
                .AsyncDuplexStreamingCall(_keepAlive, host: null, new CallOptions(cancellationToken: ended));
            while (!ended.IsCancellationRequested)
            {
                var begun = _time.GetTimestamp();
                foreach (var request in requests)
                {
                    await call.RequestStream.WriteAsync(request, ended);
                }

                foreach (var _ in requests)
                {
                    await call.ResponseStream.MoveNext(ended);
                    counts.Add(_time, begun);
                }
            }
        }, ended)));

    // Clients with a time to live of 15 seconds, as they usually are. Their requests are spread over the time.
    private Task KeepAlivePeriodicallyAsync(GrpcChannel[] channels, Counts counts, CancellationToken ended) =>
        Task.WhenAll(Enumerable.Range(0, Leases).Select(number => GuardAsync(counts, async () =>
        {
            var channel = channels[number % Connections];
            var lease = await channel.CallAsync<LeaseGrantRequest, LeaseGrantResponse>(
                new LeaseGrantRequest { TTL = LeaseSeconds }, new CallOptions(cancellationToken: ended));
            using var call = channel.CreateCallInvoker()
                .AsyncDuplexStreamingCall(_keepAlive, host: null, new CallOptions(cancellationToken: ended));
            await Task.Delay(_interval * number / Leases, _time, ended);
            using var timer = new PeriodicTimer(_interval, _time);
            do
            {
                var begun = _time.GetTimestamp();
                await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.ID }, ended);
                await call.ResponseStream.MoveNext(ended);
                counts.Add(_time, begun);
            }
            while (await timer.WaitForNextTickAsync(ended));
        }, ended)));

    // The end of the measurement cancels the calls.
    private static async Task GuardAsync(Counts counts, Func<Task> run, CancellationToken ended)
    {
        try
        {
            await run();
        }
        catch (Exception exception)
            when (ended.IsCancellationRequested && exception is (OperationCanceledException or RpcException))
        {
            // The time is up.
        }
        catch (RpcException exception)
        {
            counts.Fail(exception.Message);
        }
    }

    private static Method<TRequest, TResponse> Duplex<TRequest, TResponse>(
        string service, string name, MessageParser<TRequest> requests, MessageParser<TResponse> responses)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse> => new(
            MethodType.DuplexStreaming,
            service,
            name,
            Marshallers.Create(message => message.ToByteArray(), requests.ParseFrom),
            Marshallers.Create(message => message.ToByteArray(), responses.ParseFrom));

    private sealed class Counts
    {
        private readonly Lock _gate = new();

        public LatencyHistogram Latencies { get; } = new();

        public long Failed { get; private set; }

        public void Add(TimeProvider time, long begun)
        {
            var took = time.GetElapsedTime(begun);
            lock (_gate)
            {
                Latencies.Add((long)took.TotalMicroseconds);
            }
        }

        // The value of a changed key is the time at which the change was requested.
        public void Add(TimeProvider time, IReadOnlyCollection<Event> changes)
        {
            var now = time.GetTimestamp();
            lock (_gate)
            {
                foreach (var change in changes)
                {
                    var begun = BinaryPrimitives.ReadInt64LittleEndian(change.Kv.Value.Span);
                    Latencies.Add((long)time.GetElapsedTime(begun, now).TotalMicroseconds);
                }
            }
        }

        public void Fail(string reason)
        {
            lock (_gate)
            {
                Failed++;
            }

            Console.Error.WriteLine(reason);
        }
    }
}
