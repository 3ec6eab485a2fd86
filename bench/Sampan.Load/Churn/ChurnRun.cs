using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Io;
using Sampan.Protocol.Etcd;

namespace Sampan.Load.Churn;

/// <summary>One cluster whose clients write, watch and compact as the API servers of Kubernetes do.</summary>
internal sealed class ChurnRun : IDisposable
{
    /// <summary>The head of the table of results.</summary>
    public const string Head =
        "| Server | Writes | Failed | Data, MiB | Peak memory of each member, MiB | CPU, s | GC pauses, s "
        + "| Leader changes |\n|---|--:|--:|--:|--:|--:|--:|--:|";

    private const int Writers = 10;
    private const int Objects = 1000;
    private const string Changes = "etcd_server_leader_changes_seen_total";

    private static readonly ByteString _large = ByteString.CopyFrom(new byte[80_000]);
    private static readonly ByteString _small = ByteString.CopyFrom(new byte[2_000]);

    private readonly BootTimeProvider _time = new();
    private readonly string _program;
    private readonly int _rate;
    private readonly int _history;
    private readonly ServerCluster _cluster;
    private readonly GrpcChannel[] _channels;
    private double _firstLeaders;
    private long _dataBytes;
    private int _sent;
    private int _written;
    private int _failed;

    /// <summary>Prepares three members with kubeadm's snapshot count.</summary>
    public ChurnRun(string program, int number, int rate, int history)
    {
        (_program, _rate, _history) = (program, rate, history);

        // Pre-vote avoids needless elections, and is etcd's default from version 3.5 on.
        _cluster = new ServerCluster(program, offset: 10 * number)
        {
            Configure = (_, start) =>
                Array.ForEach(["--snapshot-count=10000", "--pre-vote=true"], start.ArgumentList.Add),
        };
        _channels = [.. _cluster.Members.Select(endpoint => GrpcClient.Connect(endpoint, int.MaxValue))];
    }

    /// <summary>The threads of all members.</summary>
    public IEnumerable<int> ThreadIds => _cluster.Processes.Running
        .SelectMany(process => process.Threads.Cast<ProcessThread>()).Select(thread => thread.Id);

    /// <summary>Starts the members, and waits until they answer.</summary>
    public async Task ReadyAsync(CancellationToken cancellation)
    {
        await _cluster.StartAsync(cancellation);
        _firstLeaders = await HighestAsync([Changes], cancellation);
    }

    /// <summary>Writes to all members and watches each of them, until the end.</summary>
    public async Task LoadAsync(CancellationToken ended)
    {
        try
        {
            await Task.WhenAll(
            [
                .. _channels.Select(channel => WatchAsync(channel, ended)),
                .. Enumerable.Range(0, Writers).Select(writer => WriteAsync(_channels[writer % 3], ended)),
            ]);
        }
        catch (Exception exception) when (
            exception is OperationCanceledException or RpcException && ended.IsCancellationRequested)
        {
            // The time is over.
        }
    }

    /// <summary>Returns the row of this cluster in the table of results.</summary>
    public async Task<string> RowAsync(CancellationToken cancellation)
    {
        var members = _cluster.Processes.Running;
        var name = string.Equals(_program, Programs.Sampan, StringComparison.Ordinal)
            ? "Sampan"
            : Path.GetFileName(_program);
        var peaks = string.Join(", ", members.Select(member => member.PeakWorkingSet64 >> 20).Order());
        var cpu = members.Sum(member => member.TotalProcessorTime.TotalSeconds);
        var changes = await HighestAsync([Changes], cancellation) - _firstLeaders;
        var pauses = await HighestAsync(["sampan_gc_pause_seconds_total", "go_gc_duration_seconds_sum"], cancellation);
        await MeasureDataAsync(cancellation);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {_written:N0} | {_failed} | {_dataBytes >> 20} | {peaks} | {cpu:F1} | {pauses:F1} "
            + $"| {changes} |");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        _cluster.Dispose();
    }

    private async Task WatchAsync(GrpcChannel channel, CancellationToken ended)
    {
        var all = new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8("/registry/"),
            RangeEnd = ByteString.CopyFromUtf8("/registry0"),
            PrevKv = true,
        };
        while (true)
        {
            try
            {
                using var call = channel.CreateCallInvoker()
                    .AsyncDuplexStreamingCall(Streams.Watch, host: null, new CallOptions(cancellationToken: ended));
                await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = all }, ended);
                while (await call.ResponseStream.MoveNext(ended))
                {
                    // Only the work of the server matters.
                }
            }
            catch (RpcException) when (!ended.IsCancellationRequested)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), _time, ended);
            }
        }
    }

    private async Task WriteAsync(GrpcChannel channel, CancellationToken ended)
    {
        var options = new CallOptions(cancellationToken: ended);
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds((double)Writers / _rate), _time);
        while (await pace.WaitForNextTickAsync(ended))
        {
            var number = Interlocked.Increment(ref _sent) % Objects;
            var put = new PutRequest
            {
                Key = ByteString.CopyFromUtf8($"/registry/objects/{number}"),
                Value = number % 5 == 0 ? _large : _small,
            };
            try
            {
                var answer = await channel.CallAsync<TxnRequest, TxnResponse>(
                    new TxnRequest { Success = { new RequestOp { RequestPut = put } } }, options);
                if (Interlocked.Increment(ref _written) % _history == 0)
                {
                    await MeasureDataAsync(ended);
                    await channel.CallAsync<CompactionRequest, CompactionResponse>(
                        new CompactionRequest { Revision = Math.Max(1, answer.Header.Revision - _history) }, options);
                }
            }
            catch (RpcException) when (!ended.IsCancellationRequested)
            {
                Interlocked.Increment(ref _failed);
            }
        }
    }

    private async Task MeasureDataAsync(CancellationToken cancellation)
    {
        var bytes = await HighestAsync(["etcd_mvcc_db_total_size_in_bytes"], cancellation);
        _dataBytes = Math.Max(_dataBytes, (long)bytes);
    }

    // Returns the highest value that any member reports for one of these metrics.
    private async Task<double> HighestAsync(string[] names, CancellationToken cancellation)
    {
        using var http = new HttpClient();
        var texts = await Task.WhenAll(_cluster.Members.Select(
            endpoint => http.GetStringAsync(new Uri(endpoint, "/metrics"), cancellation)));
        return texts.SelectMany(text => text.Split('\n')).Select(line => line.Split(' '))
            .Where(words => names.Contains(words[0], StringComparer.Ordinal))
            .Max(words => double.Parse(words[1], CultureInfo.InvariantCulture));
    }
}
