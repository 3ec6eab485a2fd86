using System.Buffers.Binary;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Kafka.Requests;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka.Connections;

/// <summary>
/// One connection of a Kafka client. Its requests take effect and are answered in the order in which they came.
/// </summary>
/// <remarks>
/// 1. One loop reads the requests, also while handlers wait, so that it notices when the client disconnects.
/// 2. A request begins when the previous one is answered. Only a Produce that follows a Produce begins earlier: when
///    the previous one has proposed its batches. So the batches of several requests share a sync.
/// 3. A response is written after the previous one.
/// 4. A disconnect cancels all handlers except Produce, because a producer with acks=0 does not wait for a response.
/// </remarks>
internal sealed class KafkaConnection : IDisposable
{
    /// <summary>The largest Produce, as in Kafka.</summary>
    public const int RequestBytesMax = 100 << 20;

    /// <summary>
    /// The size of a connection's requests in progress. Only a Produce can be larger, and is then handled alone. The
    /// fields of other requests become objects and parts of the response, which need several times their size.
    /// </summary>
    public const int WaitingBytesMax = 8 << 20;

    /// <summary>The number of a connection's requests in progress.</summary>
    public const int WaitingRequestsMax = 256;

    /// <summary>
    /// The largest request before the login. A connection without requests in progress can always send so much, so
    /// heartbeats continue while producers use all memory.
    /// </summary>
    public const int SmallRequestBytesMax = 8 << 10;

    private const int WrittenBytesMax = 256 << 10;
    private const short ProduceKey = 0;

    private static readonly TimeSpan _idleTime = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan _transferTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _stallTime = TimeSpan.FromSeconds(3);

    private readonly KafkaService _service;
    private readonly Stream _stream;
    private readonly IKafkaCaller _caller;
    private readonly string _host;
    private readonly KafkaSession _session;
    private readonly CancellationToken _stopping;
    private readonly CancellationTokenSource _ended;
    private readonly CancellationTokenSource _readLimit;
    private readonly CancellationTokenSource _writeLimit;
    private readonly ByteBudget _waiting = new(WaitingBytesMax);
    private readonly Dictionary<PartitionId, ReadCursor> _cursors = [];
    private readonly SequenceGaps _gaps = new();
    private readonly BatchOrder _order;

    // Has the reason when the server has refused the connection. No request begins after that.
    private readonly TaskCompletionSource<string> _refusal = new();

    // Only the reading loop uses these: the last request's completion, and when a Produce can begin after it.
    private Task _answered = Task.CompletedTask;
    private Task _proposed = Task.CompletedTask;

    /// <summary>Creates it for a client at this IP address.</summary>
    public KafkaConnection(
        KafkaService service, Stream stream, IKafkaCaller caller, string host, CancellationToken stopping)
    {
        (_service, _stream, _caller, _host, _stopping) = (service, stream, caller, host, stopping);
        _session = new KafkaSession(caller, service.Apis);
        _order = service.Orders.Open(host, service.Time);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _readLimit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, service.Time);
        _writeLimit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, service.Time);
    }

    /// <inheritdoc cref="KafkaCall.Listener"/>
    public string Listener { get; init; } = string.Empty;

    /// <summary>See <see cref="KafkaService.ServeAsync"/>.</summary>
    public async Task<string?> RunAsync()
    {
        using var onEnd = _ended.Token.Register(() =>
        {
            _readLimit.Cancel();
            _writeLimit.Cancel();
        });
        try
        {
            var prefix = new byte[4];
            while (true)
            {
                _readLimit.CancelAfter(_idleTime);
                await _stream.ReadExactlyAsync(prefix, _readLimit.Token).ConfigureAwait(false);
                _readLimit.CancelAfter(Timeout.InfiniteTimeSpan);
                await ReadRequestAsync(BinaryPrimitives.ReadInt32BigEndian(prefix)).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is InvalidDataException or RaftException)
        {
            await _answered.ConfigureAwait(false);
            _refusal.TrySetResult(exception.Message);
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException)
        {
            // The client has disconnected or is silent, or the connection was ended here.
        }
        finally
        {
            await _ended.CancelAsync().ConfigureAwait(false);
            await _answered.ConfigureAwait(false);
        }

        return _refusal.Task.IsCompleted ? await _refusal.Task.ConfigureAwait(false) : null;
    }

    /// <summary>
    /// Runs the handler of one request, which is given without its size. Throws an <see cref="InvalidDataException"/>
    /// if it is malformed, or if the caller must log in first.
    /// </summary>
    public async ValueTask<KafkaCall> HandleAsync(ReadOnlyMemory<byte> bytes, TaskCompletionSource? proposed)
    {
        var cancellation = proposed is null ? _ended.Token : _stopping;
        var header = new KafkaReader(bytes, isFlexible: false);
        var plain = new KafkaWriter(isFlexible: false);
        plain.WriteInt32(0);
        if (_session.ExpectsBareLogin)
        {
            return await _session.LogInAsync(bytes, cancellation).ConfigureAwait(false) is { } refusal
                ? throw new InvalidDataException(refusal)
                : new KafkaCall(0, header, plain) { Rights = KafkaRights.None };
        }

        var (key, version, correlation) = (header.ReadInt16(), header.ReadInt16(), header.ReadInt32());
        if (_session.Find(key) is not { } api || version < api.VersionMin || version > api.VersionMax)
        {
            // A newer client reads this response as version 0, and asks again with a version from the list.
            plain.WriteInt32(correlation);
            _session.WriteVersions(plain, 0, KafkaError.UnsupportedVersion);
            return key == KafkaSession.ApiVersionsKey
                ? new KafkaCall(0, header, plain) { Rights = KafkaRights.None }
                : throw new InvalidDataException($"the request with API key {key} in version {version} is unknown");
        }

        var rights = KafkaRights.None;
        if (!KafkaSession.NeedsNoUser(key))
        {
            await _caller.WaitForUsersAsync(cancellation).ConfigureAwait(false);
            rights = _caller.FindRights() ?? throw NoUser();
        }

        var (clientId, isFlexible) = (header.ReadClientId(), version >= api.FlexibleFrom);
        var call = new KafkaCall(version, new KafkaReader(header.Rest, isFlexible), new KafkaWriter(isFlexible))
        {
            Rights = rights,
            User = _caller.User,
            ClientId = clientId,
            ClientHost = _host,
            Listener = Listener,
            Cursors = _cursors,
            Gaps = _gaps,
            Order = _order,
            Proposed = proposed,
        };
        call.Request.SkipTags();
        call.Response.WriteInt32(0);
        call.Response.WriteInt32(correlation);
        if (key != KafkaSession.ApiVersionsKey)
        {
            call.Response.WriteTags();
        }

        await api.AnswerAsync(call, cancellation).ConfigureAwait(false);
        call.Response.WriteTags();
        return call;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _service.Orders.Close(_order);
        _ended.Dispose();
        _readLimit.Dispose();
        _writeLimit.Dispose();
    }

    private async ValueTask CheckSizeAsync(int size)
    {
        if (size is < 0 or > RequestBytesMax)
        {
            throw new InvalidDataException(size >> 16 == 0x1603
                ? "the client uses TLS, and this port does not"
                : $"a request has {size} bytes, and the limit is {RequestBytesMax}; this may not be a Kafka client");
        }

        if (size > SmallRequestBytesMax)
        {
            await _caller.WaitForUsersAsync(_ended.Token).ConfigureAwait(false);
            if (_caller.FindRights() is null)
            {
                throw NoUser();
            }
        }
    }

    // Returns the first bytes of a large request, and its size without a batch that is refused anyway.
    private async ValueTask<(ReadOnlyMemory<byte> Head, int Size)> ReadHeadAsync(int size)
    {
        var buffer = new byte[SmallRequestBytesMax];
        _readLimit.CancelAfter(_transferTime);
        await _stream.ReadExactlyAsync(buffer.AsMemory(..2), _readLimit.Token).ConfigureAwait(false);
        if (BinaryPrimitives.ReadInt16BigEndian(buffer) != ProduceKey)
        {
            throw new InvalidDataException(
                $"a request has {size} bytes, and only Produce can have more than {WaitingBytesMax}");
        }

        await _stream.ReadExactlyAsync(buffer.AsMemory(2), _readLimit.Token).ConfigureAwait(false);
        var (head, skipped) = OversizedBatch.Find(buffer, size, _service.FindBatchLimit) ?? new(buffer, 0);
        for (var left = skipped; left > 0; left -= buffer.Length)
        {
            await _stream.ReadExactlyAsync(buffer.AsMemory(0, Math.Min(left, buffer.Length)), _readLimit.Token)
                .ConfigureAwait(false);
        }

        _readLimit.CancelAfter(Timeout.InfiniteTimeSpan);
        return (head, size - buffer.Length - skipped + head.Length);
    }

    private async ValueTask ReadRequestAsync(int size)
    {
        await CheckSizeAsync(size).ConfigureAwait(false);
        (var head, size) = size > WaitingBytesMax ? await ReadHeadAsync(size).ConfigureAwait(false) : (default, size);
        var ownBytes = Math.Max(size, WaitingBytesMax / WaitingRequestsMax);
        await _waiting.TakeAsync(ownBytes, _ended.Token).ConfigureAwait(false);
        var frame = new Frame(new(size > WaitingBytesMax ? _service.LargeRequests : _service.Requests, size), ownBytes);
        var isRead = false;
        try
        {
            frame.Buffer.Begin(head.Span);
            await FillAsync(frame.Buffer).ConfigureAwait(false);
            while (!frame.Buffer.IsComplete)
            {
                await frame.Buffer.GrowAsync(_ended.Token).ConfigureAwait(false);
                await FillAsync(frame.Buffer).ConfigureAwait(false);
            }

            await frame.Buffer.ShareAsync(_answered.IsCompleted ? 0 : size, _ended.Token).ConfigureAwait(false);
            isRead = true;
        }
        finally
        {
            if (!isRead)
            {
                Release(frame);
            }
        }

        var key = size < 2 ? -1 : BinaryPrimitives.ReadInt16BigEndian(frame.Buffer.Received.Span);
        var proposed = key == ProduceKey
            ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
            : null;
        _answered = AnswerAsync(frame, proposed is null ? _answered : _proposed, _answered, proposed);
        _proposed = proposed?.Task ?? _answered;
        if (_caller.FindRights() is null)
        {
            // The limit of the next request depends on whether this one is a login that succeeds.
            await _answered.ConfigureAwait(false);
        }
    }

    private async ValueTask FillAsync(RequestBuffer buffer)
    {
        _readLimit.CancelAfter(_transferTime);
        while (!buffer.Free.IsEmpty)
        {
            var read = _stream.ReadAsync(buffer.Free, _readLimit.Token).AsTask();
            if (!read.IsCompleted && buffer.SharedBytes > 0)
            {
                await WatchAsync(read, () => buffer.IsWanted, "sending its request").ConfigureAwait(false);
            }

            var bytes = await read.ConfigureAwait(false);
            buffer.Advance(bytes > 0 ? bytes : throw new EndOfStreamException());
        }

        _readLimit.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    // Throws only for a violated invariant.
    private async Task AnswerAsync(Frame frame, Task mayBegin, Task previous, TaskCompletionSource? proposed)
    {
        KafkaCall? call = null;
        string? refusal = null;
        try
        {
            await mayBegin.ConfigureAwait(false);
            if (!_refusal.Task.IsCompleted)
            {
                call = await HandleAsync(frame.Buffer.Received, proposed).ConfigureAwait(false);
                await previous.ConfigureAwait(false);
                await WriteAsync(call).ConfigureAwait(false);
                refusal = call.CloseReason;
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            await _ended.CancelAsync().ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not InvariantViolationException)
        {
            refusal = exception is InvalidDataException or RaftException ? exception.Message : exception.ToString();
        }
        finally
        {
            if (refusal is not null)
            {
                _refusal.TrySetResult(refusal);
            }

            proposed?.TrySetResult();
            call?.Lease?.Dispose();
            Release(frame);
        }

        await previous.ConfigureAwait(false);
        if (refusal is not null)
        {
            await _ended.CancelAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask WriteAsync(KafkaCall call)
    {
        if (call.IsOneWay)
        {
            return;
        }

        call.Response.EndFrame();
        foreach (var part in call.Response.GetParts().Where(part => !part.IsEmpty))
        {
            _writeLimit.CancelAfter(_transferTime * (1 + ((part.Length - 1) / FetchRequest.ResponseBytesMax)));
            for (var start = 0; start < part.Length; start += WrittenBytesMax)
            {
                var piece = part[start..Math.Min(part.Length, start + WrittenBytesMax)];
                var write = _stream.WriteAsync(piece, _writeLimit.Token).AsTask();
                if (!write.IsCompleted && call.Lease is { } lease)
                {
                    _service.CountUnread(_host, lease.ReservedBytes);
                    await WatchAsync(write, () => lease.IsWanted, "reading its messages").ConfigureAwait(false);
                    _service.CountUnread(_host, -lease.ReservedBytes);
                }

                await write.ConfigureAwait(false);
            }
        }

        _writeLimit.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    // Ends the connection if a transfer stalls while other clients wait for its memory.
    private async Task WatchAsync(Task transfer, Func<bool> isWanted, string activity)
    {
        do
        {
            await transfer.WaitAsync(_stallTime, _service.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!transfer.IsCompleted && !isWanted());

        if (!transfer.IsCompleted)
        {
            _refusal.TrySetResult($"the client has stopped {activity}, and other clients need that memory");
            await _ended.CancelAsync().ConfigureAwait(false);
        }
    }

    private void Release(Frame frame)
    {
        frame.Buffer.Dispose();
        _waiting.Return(frame.OwnBytes);
    }

    private static InvalidDataException NoUser() => new(
        "the cluster has users, and the client has not logged in as one of them: it needs SASL with mechanism PLAIN");

    private readonly record struct Frame(RequestBuffer Buffer, int OwnBytes);
}
