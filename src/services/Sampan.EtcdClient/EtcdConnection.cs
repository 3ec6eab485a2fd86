using System.Collections.Immutable;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Ambient;
using Sampan.Connections;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan;

/// <summary>
/// A connection to a cluster with the etcd v3 API: Sampan, or etcd 3.4 and later. It opens with the first request, and
/// changes to another member if one fails. Create one for the program: it is thread-safe.
/// </summary>
public sealed class EtcdConnection : IDisposable
{
    /// <summary>Programs select the metrics and spans of all packages by this name.</summary>
    internal const string TelemetryName = "Sampan.Services";

    // A member has 5 seconds for an answer, and 100,000 keys can take longer. With 1 KB each, a page has 10 MB.
    private const int PageKeysMax = 10_000;

    private readonly EtcdClientOptions _options;
    private readonly EndpointList _endpoints;
    private readonly Login _login;

    /// <summary>
    /// A connection with the clock of the system. Throws an <see cref="ArgumentException"/> for a wrong setting.
    /// </summary>
    public EtcdConnection(EtcdClientOptions options)
        : this(options, new BootTimeProvider(), NullLogger.Instance)
    {
    }

    /// <summary>
    /// A connection with a clock and a log. Throws an <see cref="ArgumentException"/> for a wrong setting.
    /// </summary>
    public EtcdConnection(EtcdClientOptions options, TimeProvider time, ILogger logger)
        : this(options, time, logger, own: null)
    {
    }

    /// <summary>The same for code inside a member, which calls that member instead of the endpoints.</summary>
    internal EtcdConnection(EtcdClientOptions options, TimeProvider time, ILogger logger, CallInvoker? own)
    {
        options.Validate();
        (_options, Time, Logger) = (options, time, logger);
        Limits = CallLimits.Once with { Total = options.RequestTimeout };
        (Addresses, Tls) = (EndpointAddress.AllOf(options), ClientTls.Of(options));
        (Tls as RenewedTls)?.OnProblem = problem => Log.CertificatesRefused(Logger, problem);
        _endpoints = new EndpointList(Addresses, Tls, own);
        _login = new Login(options.UserName, options.Password);
        Members = options.LearnsMembers ? new MemberLearning(this, _login) : null;
        Warnings = new RecordWarnings(time, warning => Log.RecordIgnored(Logger, warning));
        LostSessions = Meter.CreateCounter<long>(
            "sampan.session.lost", "{session}", "Sessions that ended although the program did not end them.");
    }

    /// <summary>The beginning of all keys that Sampan's packages use, without a slash at the end.</summary>
    public string Root => _options.Root;

    /// <summary>The clock.</summary>
    internal TimeProvider Time { get; }

    /// <summary>The settings, which the clients of other protocols share.</summary>
    internal EtcdClientOptions Options => _options;

    /// <summary>The log. A connection that is older than the host gets that of the host later.</summary>
    internal ILogger Logger { get; set; }

    /// <summary>The warnings about wrong records.</summary>
    internal RecordWarnings Warnings { get; }

    /// <summary>The metrics of the packages that use this connection. They end with it.</summary>
    internal Meter Meter { get; } = new(TelemetryName);

    /// <summary>The spans of these packages.</summary>
    internal ActivitySource Activities { get; } = new(TelemetryName);

    /// <summary>Counts the lost sessions.</summary>
    internal Counter<long> LostSessions { get; }

    /// <summary>How long a request may take, by the options.</summary>
    internal CallLimits Limits { get; }

    /// <summary>The configured addresses of the cluster's members.</summary>
    internal IReadOnlyList<Uri> Addresses { get; }

    /// <summary>The certificates for members with https.</summary>
    internal SslClientAuthenticationOptions Tls { get; }

    /// <summary>Whether the cluster has accepted a password, which it does only if it requires users.</summary>
    internal bool IsLoggedIn => _login.HasToken;

    /// <summary>The endpoints of the cluster.</summary>
    internal EndpointList Endpoints => _endpoints;

    /// <summary>Why a TLS handshake has failed; null if none has since the last answer of a member.</summary>
    internal string? TlsFailure { get; private set; }

    /// <summary>Learns further endpoints; null if the options forbid that.</summary>
    internal MemberLearning? Members { get; }

    /// <summary>Reads keys with a linearizable read.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<EtcdKeys> ReadAsync(EtcdRange range, CancellationToken cancellation) =>
        ReadAsync(range, Limits, cancellation);

    /// <summary>
    /// Changes keys, unless one of them has another revision than the transaction requires. Repeats the request if the
    /// answer was lost.
    /// </summary>
    /// <exception cref="EtcdException">
    /// The cluster refused the request or did not answer. If <see cref="EtcdException.IsRetryable"/> is true, the
    /// change may have taken effect.
    /// </exception>
    /// <exception cref="InvalidOperationException">The caller runs in a <see cref="CurrentTransaction"/>.</exception>
    public async Task<EtcdTransactionResult> WriteAsync(EtcdTransaction transaction, CancellationToken cancellation)
    {
        await CurrentTransaction.RequireNoneAsync(
            $"A write of etcd keys {RunningTransaction.CannotJoin}").ConfigureAwait(false);
        return await CommitAsync(transaction, cancellation).ConfigureAwait(false);
    }

    /// <summary>Like <see cref="WriteAsync"/>, for Sampan's own records, which belong to no transaction.</summary>
    internal async Task<EtcdTransactionResult> CommitAsync(EtcdTransaction transaction, CancellationToken cancellation)
    {
        var (attempts, refused) = (0, 0);
        var response = await CallAsync(
            async (endpoint, options) =>
            {
                attempts++;
                try
                {
                    return await UnaryAsync(endpoint, options, EtcdMethods.Txn, transaction.Request)
                        .ConfigureAwait(false);
                }
                catch (RpcException failure) when (CallFailure.HadNoEffect(failure))
                {
                    refused++;
                    throw;
                }
            },
            Limits,
            cancellation).ConfigureAwait(false);
        var found = KeysOf(
            response.Header.Revision,
            response.Responses.Select(answer => answer.ResponseRange).OfType<RangeResponse>()
                .SelectMany(answer => answer.Kvs));
        var isUnknown = !response.Succeeded && attempts - refused > 1;
        return new(response.Succeeded || (isUnknown && transaction.HasTakenEffect(found)), found, attempts)
        {
            IsOutcomeUnknown = isUnknown,
            Deleted = response.Responses.Sum(answer => answer.ResponseDeleteRange?.Deleted ?? 0),
        };
    }

    /// <summary>Begins a session: a lease that is renewed until the session is disposed.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<EtcdSession> OpenSessionAsync(CancellationToken cancellation) =>
        EtcdSession.OpenAsync(this, _options.SessionTtl, cancellation);

    /// <summary>
    /// Returns the address that members on other computers see as that of this one; null if all members are on this
    /// computer.
    /// </summary>
    /// <exception cref="SocketException">
    /// The hosts of all members are unknown, or there is no route to them.
    /// </exception>
    public Task<IPAddress?> FindNetworkAddressAsync(CancellationToken cancellation) =>
        NetworkRoute.FindAsync(EndpointAddress.AllOf(_options).Select(member => member.DnsSafeHost), cancellation);

    /// <summary>Closes the connection. Waiting requests fail.</summary>
    public void Dispose()
    {
        _endpoints.Dispose();
        Meter.Dispose();
        Activities.Dispose();
    }

    /// <summary>Reads keys with other limits.</summary>
    internal Task<EtcdKeys> ReadAsync(EtcdRange range, CallLimits limits, CancellationToken cancellation) =>
        ReadAsync(range, PageKeysMax, limits, cancellation);

    /// <summary>Reads keys in pages, all as of the revision of the first page.</summary>
    internal Task<EtcdKeys> ReadAsync(
        EtcdRange range, int pageKeys, CallLimits limits, CancellationToken cancellation) =>
        ReadPagesAsync(range, new RangeRequest { Limit = pageKeys }, limits, cancellation);

    /// <summary>Reads the keys that were created at a revision or after it, with or without their values.</summary>
    internal Task<EtcdKeys> ReadSinceAsync(
        EtcdRange range, long createRevision, bool hasValues, CancellationToken cancellation) => ReadPagesAsync(
        range,
        new RangeRequest { Limit = PageKeysMax, MinCreateRevision = createRevision, KeysOnly = !hasValues },
        Limits,
        cancellation);

    private async Task<EtcdKeys> ReadPagesAsync(
        EtcdRange range, RangeRequest options, CallLimits limits, CancellationToken cancellation)
    {
        while (true)
        {
            var request = new RangeRequest(options) { Key = range.Begin, RangeEnd = range.End };
            var response = await CallAsync(EtcdMethods.Range, request, limits, cancellation).ConfigureAwait(false);
            var revision = response.Header.Revision;
            var read = new List<KeyValue>(response.Kvs);
            try
            {
                while (response.More)
                {
                    // The first key after the last one that was read.
                    request.Key = ByteString.CopyFrom([.. read[^1].Key.Span, 0]);
                    request.Revision = revision;
                    response = await CallAsync(EtcdMethods.Range, request, limits, cancellation).ConfigureAwait(false);
                    read.AddRange(response.Kvs);
                }

                return KeysOf(revision, read);
            }
            catch (EtcdException exception) when (exception.Code == StatusCode.OutOfRange && request.Revision > 0)
            {
                // The revision was compacted in the meantime.
            }
        }
    }

    /// <summary>
    /// Reads the newest keys of a range, among those that were created at a revision or before it.
    /// </summary>
    internal async Task<EtcdKeys> ReadNewestAsync(
        EtcdRange range, long createRevision, int count, CancellationToken cancellation)
    {
        var request = new RangeRequest
        {
            Key = range.Begin,
            RangeEnd = range.End,
            MaxCreateRevision = createRevision,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = count,
        };
        var response = await CallAsync(EtcdMethods.Range, request, Limits, cancellation).ConfigureAwait(false);
        return KeysOf(response.Header.Revision, response.Kvs);
    }

    /// <summary>Reads the first keys that have a prefix and follow a key, in their order.</summary>
    internal async Task<List<EtcdKeyValue>> ReadPageAsync(
        string prefix, string? after, int count, CancellationToken cancellation)
    {
        var range = EtcdRange.Prefix(prefix);
        var first = after is null ? range.Begin : KeyNames.Encode($"{after}\0");
        var request = new RangeRequest { Key = first, RangeEnd = range.End, Limit = count };
        var response = await CallAsync(EtcdMethods.Range, request, Limits, cancellation).ConfigureAwait(false);
        return [.. response.Kvs.Select(key => new EtcdKeyValue(key, Warnings))];
    }

    /// <summary>Counts keys.</summary>
    internal async Task<long> CountAsync(EtcdRange range, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = range.Begin, RangeEnd = range.End, CountOnly = true };
        return (await CallAsync(EtcdMethods.Range, request, Limits, cancellation).ConfigureAwait(false)).Count;
    }

    /// <summary>Creates a lease that is not renewed. The keys that use it are deleted when it ends.</summary>
    internal async Task<long> GrantLeaseAsync(TimeSpan ttl, CancellationToken cancellation)
    {
        var request = new LeaseGrantRequest { TTL = (long)Math.Ceiling(ttl.TotalSeconds) };
        return (await CallAsync(EtcdMethods.LeaseGrant, request, Limits, cancellation).ConfigureAwait(false)).ID;
    }

    /// <summary>Ends a lease, which deletes its keys.</summary>
    internal Task RevokeLeaseAsync(long lease, CancellationToken cancellation) => CallAsync(
        EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease }, CallLimits.Once, cancellation);

    /// <summary>Calls a method until a member answers.</summary>
    internal Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallLimits limits, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class => CallAsync(
            (endpoint, options) => UnaryAsync(endpoint, options, method, request), limits, cancellation);

    /// <summary>Makes attempts until one succeeds, the time is over, or the cluster refuses the request.</summary>
    internal async Task<T> CallAsync<T>(
        Func<Endpoint, CallOptions, Task<T>> call, CallLimits limits, CancellationToken cancellation)
    {
        var begin = Time.GetTimestamp();
        var delay = new RetryDelay(Time);
        var failures = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var (mayLogIn, isTimeout) = (true, true);
        for (var attempt = 1; ; attempt++)
        {
            var endpoint = _endpoints.Current;
            try
            {
                return await AttemptAsync(endpoint, call, limits.Attempt, cancellation).ConfigureAwait(false);
            }
            catch (RpcException exception) when (mayLogIn && CallFailure.NeedsLogin(exception) && _login.TryRenew())
            {
                mayLogIn = false;
                continue;
            }
            catch (RpcException exception) when (CallFailure.IsTemporary(exception))
            {
                // The new token can expire while the cluster is unavailable.
                mayLogIn = true;
                failures[endpoint.Address.GetLeftPart(UriPartial.Authority)] = CallFailure.ReasonOf(exception);
                TlsFailure = FindTlsFailure(endpoint, exception) ?? TlsFailure;
                isTimeout &= exception.StatusCode == StatusCode.DeadlineExceeded;
                if (exception.StatusCode == StatusCode.DeadlineExceeded
                    && (limits.IsHeartbeat || _endpoints.Count == 1))
                {
                    // The connection can be dead, or the only address is a load balancer that has other members too.
                    _endpoints.Abandon(endpoint);
                }
            }
            catch (RpcException exception)
            {
                throw new EtcdException(CallFailure.ReasonOf(exception), exception.StatusCode, exception);
            }
            catch (ObjectDisposedException)
            {
                // Another call has replaced this connection. If the program closed all, the next attempt throws.
            }

            _endpoints.Leave(endpoint);
            if (attempt >= _endpoints.Count && Time.GetElapsedTime(begin) >= limits.Total)
            {
                var reasons = string.Join("; ", failures.Select(failure => $"{failure.Key}: {failure.Value}"));
                throw new EtcdException($"No endpoint answered ({reasons}).", StatusCode.Unavailable)
                {
                    IsTimeout = isTimeout,
                };
            }

            if (attempt % _endpoints.Count == 0)
            {
                await delay.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Makes one attempt at one member, with the token of the user if there is one.</summary>
    /// <exception cref="RpcException">The member refused the request or did not answer in time.</exception>
    /// <exception cref="ObjectDisposedException">Another call has replaced the connection.</exception>
    internal async Task<T> AttemptAsync<T>(
        Endpoint endpoint,
        Func<Endpoint, CallOptions, Task<T>> call,
        TimeSpan timeout,
        CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var headers = await _login.HeadersAsync(endpoint, either.Token).ConfigureAwait(false);
            var answer = await call(endpoint, new CallOptions(headers, cancellationToken: either.Token))
                .ConfigureAwait(false);
            TlsFailure = null;
            Members?.OnAnswer(endpoint);
            return answer;
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.Cancelled)
        {
            cancellation.ThrowIfCancellationRequested();
            throw limit.IsCancellationRequested
                ? new RpcException(
                    new Status(StatusCode.DeadlineExceeded, $"no answer within {timeout.TotalSeconds:0.#} s"))
                : exception;
        }
    }

    private static string? FindTlsFailure(Endpoint endpoint, RpcException failure) =>
        endpoint.Address.Scheme is "https" && CallFailure.IsOfTls(failure.Status.DebugException)
            ? $"{endpoint.Address.Authority}: {CallFailure.ReasonOf(failure)}"
            : null;

    private EtcdKeys KeysOf(long revision, IEnumerable<KeyValue> read) => new(
        revision,
        read.Select(key => new EtcdKeyValue(key, Warnings))
            .ToImmutableDictionary(key => key.Key, StringComparer.Ordinal));

    /// <summary>Sends one request to one member.</summary>
    internal static async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        Endpoint endpoint, CallOptions options, Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
    {
        using var call = endpoint.Invoker.AsyncUnaryCall(method, host: null, options, request);
        return await call.ResponseAsync.ConfigureAwait(false);
    }
}
