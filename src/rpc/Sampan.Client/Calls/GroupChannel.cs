using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Wire;

namespace Sampan.Calls;

/// <summary>
/// Carries requests to a group by gRPC. A request that certainly had no effect goes to the next endpoint at once. Any
/// thread.
/// </summary>
internal sealed partial class GroupChannel : IGroupChannel
{
    // A store can accept a request and then lose its connection to the others. So another store is asked in time.
    private const int AttemptsPerTimeout = 3;

    // An endpoint without runs is asked again after this time, because another program may serve its address.
    private static readonly TimeSpan _singlesTime = TimeSpan.FromSeconds(1);

    // The store waits for silent stores in two rounds of questions.
    private static readonly TimeSpan _listTime = TimeSpan.FromSeconds(30);

    private readonly ulong _group;
    private readonly GroupRoute _route;
    private readonly TimeSpan _attemptTimeout;
    private readonly TimeProvider _time;

    /// <summary>A channel to one group. Requests take at most the timeout, with all their repetitions.</summary>
    public GroupChannel(
        ulong group,
        IReadOnlyCollection<StoreEndpoint> endpoints,
        TimeSpan requestTimeout,
        TimeProvider time,
        MemberAddresses? members = null)
    {
        _group = group;
        _route = new GroupRoute(endpoints, time) { Members = members };
        _attemptTimeout = AttemptTimeoutOf(requestTimeout, endpoints.Count);
        _time = time;
    }

    /// <summary>Carry the proposals and reads to each endpoint. Null if each has its own call.</summary>
    public Func<StoreEndpoint, RequestBatches>? Batches { get; init; }

    /// <inheritdoc/>
    public CallerContext Context { get; init; } = CallerContext.Traced;

    /// <summary>Returns how long one endpoint may take to answer.</summary>
    public static TimeSpan AttemptTimeoutOf(TimeSpan requestTimeout, int endpoints) =>
        requestTimeout / Math.Min(endpoints, AttemptsPerTimeout);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        if (term is not null)
        {
            throw new NotSupportedException("Only a store can propose a command for one term.");
        }

        // The bytes are copied, because a canceled call may still read them.
        var bytes = ByteString.CopyFrom(command.Span);
        if (Batches is { } batches)
        {
            var item = new BatchItem { Group = _group, Request = bytes };
            return (await SendAsync(batches, item, cancellation).ConfigureAwait(false)).Result.Memory;
        }

        var request = new ProposeRequest { Group = _group, Command = bytes };
        var response = await SendAsync(
            request,
            static (endpoint, request, options) => endpoint.Client.ProposeAsync(request, options),
            _attemptTimeout,
            hasEffect: true,
            cancellation).ConfigureAwait(false);
        return response.Result.Memory;
    }

    /// <inheritdoc/>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var (bytes, isLocal) = (ByteString.CopyFrom(query.Span), consistency == ReadConsistency.Local);
        if (Batches is { } batches)
        {
            var item = new BatchItem { Group = _group, Request = bytes, IsQuery = true, IsLocal = isLocal };
            var read = await SendAsync(batches, item, cancellation).ConfigureAwait(false);
            return new ReadResult(new LogId(read.AppliedTerm, read.AppliedIndex), read.Result.Memory, View: null);
        }

        var request = new ReadRequest { Group = _group, Query = bytes, IsLocal = isLocal };
        var response = await SendAsync(
            request,
            static (endpoint, request, options) => endpoint.Client.ReadAsync(request, options),
            _attemptTimeout,
            hasEffect: false,
            cancellation).ConfigureAwait(false);
        return new ReadResult(
            new LogId(response.AppliedTerm, response.AppliedIndex), response.Answer.Memory, View: null);
    }

    /// <summary>
    /// Returns the status of the group on the first store that knows its leader. If none does, as during an election,
    /// that of any store.
    /// </summary>
    public async Task<GroupStatus> ReadStatusAsync(bool asksMembers, CancellationToken cancellation)
    {
        // A store that was removed from the group knows no leader.
        var status = await SendAsync(
            new StatusRequest { Group = _group, AsksMembers = asksMembers },
            static (endpoint, request, options) => endpoint.Client.StatusAsync(request, options),
            asksMembers ? 2 * _attemptTimeout : _attemptTimeout,
            hasEffect: false,
            cancellation,
            isSufficient: static status => status.Leader != 0).ConfigureAwait(false);
        return new GroupStatus
        {
            Group = new GroupId(_group),
            Replica = new ReplicaId(status.Replica),
            Leader = new ReplicaId(status.Leader),
            IsLeader = status.Leader != 0 && status.Leader == status.Replica,
            Term = status.Term,
            CommitIndex = status.CommitIndex,
            AppliedIndex = status.AppliedIndex,
            FirstIndex = status.FirstIndex,
            LastIndex = status.LastIndex,
            Configuration = ConfigurationCodec.TryDecode(status.Configuration.Span, out var configuration)
                ? configuration
                : throw new InvalidDataException(
                    "The store describes its members in an unknown format. Update this application."),
            Members =
            [
                .. status.Members.Select(one => new MemberStatus(
                    new StoreId(one.Store),
                    one.HasSinceContactMilliseconds ? TimeSpan.FromMilliseconds(one.SinceContactMilliseconds) : null,
                    one.HasLag ? one.Lag : null)),
            ],
            IsOutOfSpace = status.IsOutOfSpace,
            Failure = status.HasFailure ? status.Failure : null,
        };
    }

    /// <summary>Changes the group once. It may take long, because a new store gets the whole state.</summary>
    public Task<ChangeResponse> ChangeAsync(ChangeRequest change, CancellationToken cancellation)
    {
        change.Group = _group;
        return SendAsync(
            change,
            static (endpoint, request, options) => endpoint.Client.ChangeAsync(request, options),
            Timeout.InfiniteTimeSpan,
            hasEffect: true,
            cancellation);
    }

    /// <summary>Lists the groups of an application, for which the store asks all others.</summary>
    public Task<ListResponse> ListAsync(CancellationToken cancellation) => SendAsync(
        new ListRequest(),
        static (endpoint, request, options) => endpoint.Client.ListAsync(request, options),
        _listTime,
        hasEffect: false,
        cancellation,
        isSufficient: static listed => listed.SilentStores.Count == 0);

    /// <summary>Reads the state on one store as a backup file, in parts.</summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(
        bool hasMessages, bool isLocal, CancellationToken cancellation)
    {
        var request = new SaveRequest { Group = _group, Messages = hasMessages, IsLocal = isLocal };
        return ReadPartsAsync((client, options) => client.Save(request, options), cancellation);
    }

    /// <summary>Reads the keys with a prefix from one point in time, in parts.</summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ExportAsync(Bytes prefix, CancellationToken cancellation)
    {
        var request = new ExportRequest { Group = _group, Prefix = ByteString.CopyFrom(prefix.Span) };
        return ReadPartsAsync((client, options) => client.Export(request, options), cancellation);
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadPartsAsync(
        Func<Groups.GroupsClient, CallOptions, AsyncServerStreamingCall<SaveResponse>> begin,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        AsyncServerStreamingCall<SaveResponse>? call = null;
        try
        {
            var endpoint = await TryAllAsync(
                async endpoint =>
                {
                    call?.Dispose();
                    call = begin(endpoint.Client, endpoint.OptionsFor(Timeout.InfiniteTimeSpan, cancellation));
                    await MoveNextAsync(endpoint, call, cancellation).ConfigureAwait(false);
                    return endpoint;
                },
                hasEffect: false,
                isSufficient: null).ConfigureAwait(false);
            while (call?.ResponseStream.Current is { } response)
            {
                yield return response.Part.Memory;
                if (!await MoveNextAsync(endpoint, call, cancellation).ConfigureAwait(false))
                {
                    break;
                }
            }
        }
        finally
        {
            call?.Dispose();
        }
    }

    private async Task<bool> MoveNextAsync(
        StoreEndpoint endpoint, AsyncServerStreamingCall<SaveResponse> call, CancellationToken cancellation)
    {
        try
        {
            return await call.ResponseStream.MoveNext(cancellation).ConfigureAwait(false);
        }
        catch (RpcException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellation);
        }
        catch (RpcException exception)
        {
            Learn(endpoint, exception.Trailers);
            throw Join([CallFailures.Of(exception, endpoint.Address)]);
        }
    }

    private Task<TResponse> SendAsync<TRequest, TResponse>(
        TRequest request,
        Func<StoreEndpoint, TRequest, CallOptions, AsyncUnaryCall<TResponse>> send,
        TimeSpan limit,
        bool hasEffect,
        CancellationToken cancellation,
        Func<TResponse, bool>? isSufficient = null)
        where TResponse : class => TryAllAsync(
            endpoint => SendAsync(endpoint, request, send, limit, cancellation), hasEffect, isSufficient);

    private Task<BatchAnswer> SendAsync(
        Func<StoreEndpoint, RequestBatches> batches, BatchItem item, CancellationToken cancellation) =>
        TryAllAsync(
            async endpoint =>
            {
                var answer = await batches(endpoint).SendAsync(item).WaitAsync(cancellation).ConfigureAwait(false);
                _route.Answered(endpoint, answer.Store, answer.Leader);
                return answer.Failure is { } failure ? throw CallFailures.Of(failure) : answer;
            },
            hasEffect: !item.IsQuery,
            isSufficient: null);

    // Asks one endpoint after the other until a store accepts the request.
    private async Task<TResponse> TryAllAsync<TResponse>(
        Func<StoreEndpoint, Task<TResponse>> send, bool hasEffect, Func<TResponse, bool>? isSufficient)
        where TResponse : class
    {
        TResponse? insufficient = null;
        var tried = new List<StoreEndpoint>();
        var failures = new List<RaftException>();
        while (_route.Next(tried) is { } endpoint)
        {
            tried.Add(endpoint);
            try
            {
                var response = await send(endpoint).ConfigureAwait(false);
                if (isSufficient is null || isSufficient(response))
                {
                    return response;
                }

                insufficient ??= response;
            }
            catch (RaftException exception) when (IsOfStore(exception.Code, hasEffect))
            {
                if (IsLasting(exception.Code))
                {
                    _route.Failed(endpoint);
                }

                if (hasEffect && exception.Outcome == RequestOutcome.Unknown)
                {
                    // The caller knows whether the request can be sent again.
                    throw new RaftException(
                        RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, exception.Message, exception);
                }

                failures.Add(exception);
            }
            catch (RaftException exception) when (!hasEffect && exception.Outcome == RequestOutcome.Unknown)
            {
                // A read changes nothing, also if its answer is too large.
                throw Join([exception]);
            }
        }

        // All stores give the same final answer about a region, so those that cannot be reached do not matter.
        return insufficient
            ?? throw (Batches is not null && failures.Find(one => one.IsFinal) is { } final ? final : Join(failures));
    }

    private async Task<TResponse> SendAsync<TRequest, TResponse>(
        StoreEndpoint endpoint,
        TRequest request,
        Func<StoreEndpoint, TRequest, CallOptions, AsyncUnaryCall<TResponse>> send,
        TimeSpan limit,
        CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(limit, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        using var call = send(endpoint, request, endpoint.OptionsFor(limit, ended.Token));
        try
        {
            var response = await call.ResponseAsync.ConfigureAwait(false);
            Learn(endpoint, call.GetTrailers());
            return response;
        }
        catch (RpcException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellation);
        }
        catch (RpcException exception) when (timeout.IsCancellationRequested)
        {
            throw NoAnswer(endpoint.Address, limit, exception);
        }
        catch (RpcException exception)
        {
            Learn(endpoint, exception.Trailers);
            throw CallFailures.Of(exception, endpoint.Address);
        }
    }

    private void Learn(StoreEndpoint endpoint, Metadata trailers)
    {
        var store = CallFailures.NumberOf(trailers, CallFailures.Store);
        if (store != 0)
        {
            _route.Answered(endpoint, store, CallFailures.NumberOf(trailers, CallFailures.Leader));
        }
    }

    // Whether another store may accept the request. A store that is cut off waits for a leader until its time limit.
    private static bool IsOfStore(RaftErrorCode code, bool hasEffect) =>
        code is RaftErrorCode.NoLeader or RaftErrorCode.NotLeader or RaftErrorCode.Unavailable || IsLasting(code)
        || (code == RaftErrorCode.TimedOut && !hasEffect);

    // Whether the endpoint should be avoided for a while.
    private static bool IsLasting(RaftErrorCode code) => code is RaftErrorCode.ConnectionLost or RaftErrorCode.Stopped
        or RaftErrorCode.Poisoned or RaftErrorCode.UnknownGroup or RaftErrorCode.AccessDenied
        or RaftErrorCode.NoEndpoint;

    // No endpoint accepted the request. A failure that may end is the most important one.
    private static RaftException Join(List<RaftException> failures)
    {
        var first = failures.Find(one => one.IsRetryable) ?? failures.Find(IsOfConnection)
            ?? failures.Find(one => one.Code != RaftErrorCode.Poisoned) ?? failures[0];
        var messages = failures.Select(one => one.Message).Distinct(StringComparer.Ordinal).ToArray();
        return new RaftException(
            IsOfConnection(first) ? RaftErrorCode.ConnectionLost : first.Code,
            RequestOutcome.NotApplied,
            messages is [var only] ? only : string.Join("; ", messages.Select(message => message.TrimEnd('.'))),
            first)
        {
            IsFinal = first.IsFinal,
        };
    }

    // A stopped store may start again.
    private static bool IsOfConnection(RaftException failure) =>
        failure.Code is RaftErrorCode.ConnectionLost or RaftErrorCode.Stopped;
}
