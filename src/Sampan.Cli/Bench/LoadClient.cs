using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Base;

namespace Sampan.Cli.Bench;

/// <summary>
/// One client of a load, with its results. Only its own loop writes them; other threads may read the counts.
/// </summary>
internal sealed class LoadClient
{
    private static readonly TimeSpan _callTimeout = TimeSpan.FromSeconds(5);

    // A stopped server refuses requests at once. Without a delay, they would take the processor from the other servers.
    private static readonly TimeSpan _delayAfterFailure = TimeSpan.FromMilliseconds(10);

    // The maximum number of error texts that are counted separately. Texts can contain numbers, so there could be any
    // number of them.
    private const int FailuresMax = 16;

    private readonly Dictionary<string, long> _failures = new(StringComparer.Ordinal);
    private readonly CallInvoker _invoker;
    private readonly LoadRequests _requests;
    private readonly TimeProvider _time;
    private readonly Prng _prng;

    /// <summary>Creates a client. Its number is the seed of its random choices.</summary>
    public LoadClient(int number, GrpcChannel channel, LoadRequests requests, TimeProvider time)
    {
        _invoker = channel.CreateCallInvoker();
        _requests = requests;
        _time = time;
        _prng = new Prng((ulong)number + 17);
    }

    /// <summary>The token of the user, or null without a user.</summary>
    public Metadata? Headers { get; set; }

    /// <summary>The latencies of successful requests.</summary>
    public LatencyHistogram Latencies { get; } = new();

    /// <summary>The number of failed requests.</summary>
    public long Failed { get; private set; }

    /// <summary>The number of failures for each error text. Read it only after the loop has ended.</summary>
    public IReadOnlyDictionary<string, long> Failures => _failures;

    /// <summary>
    /// Sends one request after the other while <paramref name="mayBegin"/> returns true. A request fails if it is not
    /// answered in time or before the load ends. A canceled request does not count.
    /// </summary>
    public async Task RunAsync(Func<bool> mayBegin, CancellationToken over, CancellationToken cancellation)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(over, cancellation);
        while (mayBegin())
        {
            // One timer serves all calls. A deadline for each call would cause extra work for the server and distort
            // the measurement.
            limit.CancelAfter(_callTimeout);
            var (method, request) = _requests.Next(_prng);
            var begun = _time.GetTimestamp();
            try
            {
                var options = new CallOptions(Headers, cancellationToken: limit.Token);
                await _invoker.AsyncUnaryCall(method, host: null, options, request).ResponseAsync;
                Latencies.Add((long)_time.GetElapsedTime(begun).TotalMicroseconds);
            }
            catch (RpcException) when (cancellation.IsCancellationRequested)
            {
                break;
            }
            catch (RpcException) when (limit.IsCancellationRequested)
            {
                CountFailure("the server did not answer in time");
                limit.Dispose();
                limit = CancellationTokenSource.CreateLinkedTokenSource(over, cancellation);
            }
            catch (RpcException exception)
            {
                CountFailure(GrpcClient.ReasonOf(exception));

                // Without a delay, a server that refuses requests immediately would get a million a second.
                await Task.Delay(_delayAfterFailure, _time, limit.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        limit.Dispose();
    }

    private void CountFailure(string sentence)
    {
        Failed++;
        if (_failures.Count < FailuresMax || _failures.ContainsKey(sentence))
        {
            _failures[sentence] = _failures.GetValueOrDefault(sentence) + 1;
        }
    }
}
