using System.Runtime.CompilerServices;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Watches;

/// <summary>
/// Implements the Watch service: moves requests and responses between clients and <see cref="EtcdWatches"/>.
/// </summary>
internal sealed class WatchService
{
    // Responses with more bytes are split if the client allows it. This is etcd's limit.
    private const int FragmentBytes = 2 << 20;

    // A sender takes about this many bytes at a time.
    private const int TakenBytes = 64 * 1024;

    // A sender sends its buffer when it has this size.
    private const long BufferBytes = 64 * 1024;

    private readonly EtcdRequests _requests;
    private readonly EtcdWatches _watches;
    private readonly LeaderLoss _leader;
    private readonly TimeProvider _time;

    /// <summary>Creates the service.</summary>
    public WatchService(EtcdRequests requests, EtcdWatches watches, LeaderLoss leader, TimeProvider time)
    {
        _requests = requests;
        _watches = watches;
        _leader = leader;
        _time = time;
    }

    /// <summary>Binds the method.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, GrpcServiceBuilder.Anyone)
        .Streaming<WatchRequest, WatchResponse>("Watch", WatchAsync)
        .Build();

    private async Task WatchAsync(
        GrpcStreamReader<WatchRequest> requests, GrpcStreamWriter<WatchResponse> responses, GrpcCall call)
    {
        // After its start, a store replays its log. A watcher must not take old changes for new ones.
        await _requests.ReadAsync(EtcdQueryKind.Status, default, ReadConsistency.Local, call).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        var (watch, rights) = (_watches.Open(), new WatchRights(() => _requests.Callers.Users));
        try
        {
            _watches.SetMemory(watch, CatchUpMemory.Missing);
            var receiving = ReceiveAsync(requests, watch, rights, call, ended.Token);
            List<Task> tasks =
            [
                receiving,
                SendAsync(responses, watch, rights, call.Response, ended.Token),
                NotifyIdleAsync(watch, ended.Token),
            ];
            if (EtcdRequests.NeedsLeader(call))
            {
                tasks.Add(_leader.WaitAsync(ended.Token));
            }

            var first = await Task.WhenAny(tasks).ConfigureAwait(false);
            if (ReferenceEquals(first, receiving) && receiving.IsCompletedSuccessfully)
            {
                // As in etcd, the client gets events until it ends the call, although it sends no more requests.
                tasks.Remove(receiving);
                first = await Task.WhenAny(tasks).ConfigureAwait(false);
            }

            requests.Stop();
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll([receiving, .. tasks]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first.ConfigureAwait(false);
        }
        finally
        {
            _watches.Close(watch);
        }
    }

    private async Task ReceiveAsync(
        GrpcStreamReader<WatchRequest> requests,
        WatchCall watch,
        WatchRights rights,
        GrpcCall call,
        CancellationToken ended)
    {
        var opener = _requests.Callers.FindOpener(call);
        while (await requests.ReadAsync().ConfigureAwait(false) is { } request)
        {
            var refusal = RefusalOf(request, call, opener, out var user);
            if (refusal is null && request.CreateRequest is not null)
            {
                rights.Note(user);
            }

            var hasCapacity = _watches.Handle(watch, request, refusal);
            while (!hasCapacity)
            {
                await watch.Capacity.WaitAsync(ended).ConfigureAwait(false);
                hasCapacity = _watches.HasCapacity(watch);
            }
        }
    }

    private string? RefusalOf(WatchRequest request, GrpcCall call, Caller? opener, out AuthUser? user)
    {
        user = null;
        if (request.CreateRequest is not { } create)
        {
            return null;
        }

        try
        {
            user = _requests.Callers.FindUser(call, opener);
            return user is { IsRoot: false } && !user.Reads.Covers(EtcdRanges.Of(create.Key, create.RangeEnd))
                ? ReasonOf(EtcdErrors.Of(EtcdError.PermissionDenied))
                : null;
        }
        catch (GrpcException refused)
        {
            return ReasonOf(refused);
        }
    }

    private static string ReasonOf(GrpcException refused) =>
        $"rpc error: code = {refused.Code} desc = {refused.Message}";

    private async Task SendAsync(
        GrpcStreamWriter<WatchResponse> responses,
        WatchCall watch,
        WatchRights rights,
        ResponseLease memory,
        CancellationToken ended)
    {
        // The client waits for the headers, also if it has no watcher yet.
        await responses.FlushAsync().ConfigureAwait(false);
        var taken = new List<PendingResponse>();
        var start = new byte[WatchResponses.StartBytesMax];

        // The queue of the stream, and the responses that were taken from it, each with one large event more.
        var catchUpBytes = (2 * _watches.StreamBytesMax) + responses.CopiedBytesOf(_watches.StreamBytesMax);

        // What the stream has sent since it reserved memory to catch up; null without that memory.
        long? turnBytes = null;
        while (true)
        {
            var isBehind = _watches.Take(watch, taken, TakenBytes);
            if (taken.Count > 0)
            {
                var bytes = SizeOf(taken);
                var reserves = turnBytes is null && bytes > ResponseLease.SmallBytes;
                if (reserves)
                {
                    await ReserveAsync(responses.CopiedBytesOf(bytes)).ConfigureAwait(false);
                }

                rights.Check();
                await SendAsync(responses, taken, start).ConfigureAwait(false);
                taken.Clear();
                turnBytes += bytes;
                if (reserves)
                {
                    memory.Count(0);
                }
                else if (turnBytes >= catchUpBytes)
                {
                    // Other streams get their turn when the queue is empty.
                    _watches.SetMemory(watch, CatchUpMemory.Missing);
                }
            }
            else if (turnBytes is not null && (!isBehind || turnBytes >= catchUpBytes))
            {
                _watches.SetMemory(watch, CatchUpMemory.Missing);
                memory.Count(0);
                turnBytes = null;
            }
            else if (turnBytes is null && isBehind)
            {
                await ReserveAsync(catchUpBytes).ConfigureAwait(false);
                turnBytes = 0;
                _watches.SetMemory(watch, CatchUpMemory.Reserved);
            }
            else
            {
                await watch.Responses.WaitAsync(ended).ConfigureAwait(false);
            }
        }

        ValueTask<bool> ReserveAsync(long bytes) => memory.ReserveAsync(bytes, ResponseKind.Events, ended);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendAsync(
        GrpcStreamWriter<WatchResponse> responses, List<PendingResponse> taken, byte[] start)
    {
        var identity = _requests.BareHeader;
        identity.RaftTerm = _requests.Status?.Term ?? 0;
        var buffered = 0L;
        foreach (var response in taken)
        {
            buffered += await SendAsync(responses, response, identity, start).ConfigureAwait(false);
            if (buffered >= BufferBytes)
            {
                await responses.FlushAsync().ConfigureAwait(false);
                buffered = 0;
            }
        }

        await responses.FlushAsync().ConfigureAwait(false);
    }

    private static long SizeOf(List<PendingResponse> taken)
    {
        var bytes = 0L;
        foreach (var response in taken)
        {
            bytes += WatchResponses.SizeOf(response.Events.Span);
        }

        return bytes;
    }

    // Sends a response, in several messages if necessary. Returns the number of bytes.
    private static async ValueTask<long> SendAsync(
        GrpcStreamWriter<WatchResponse> responses, PendingResponse response, ResponseHeader identity, byte[] start)
    {
        var rest = response.Events;
        var bytes = 0L;
        do
        {
            var count = WatchResponses.CountFitting(response, rest.Span, FragmentBytes);
            var events = rest[..count];
            rest = rest[count..];
            var length = WatchResponses.WriteStart(response, isFragment: !rest.IsEmpty, identity, start);
            await responses.WriteAsync(start.AsMemory(0, length), events).ConfigureAwait(false);
            bytes += length + WatchResponses.SizeOf(events.Span);
        }
        while (!rest.IsEmpty);

        return bytes;
    }

    private async Task NotifyIdleAsync(WatchCall watch, CancellationToken ended)
    {
        using var timer = new PeriodicTimer(_watches.Spread(_requests.Options.WatchProgressInterval), _time);
        while (await timer.WaitForNextTickAsync(ended).ConfigureAwait(false))
        {
            _watches.NotifyIdle(watch);
        }
    }
}
