using System.CommandLine;
using System.Net.Security;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli.Connections;
using Sampan.Io;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Members;

/// <summary>Runs the commands of <c>sampan member</c>.</summary>
internal static class MemberRuns
{
    private const int ReceiveBytesMax = 4 << 20;

    /// <summary>A change can wait for an election, and a server answers within 7 s by default.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan _probeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeProvider _time = new BootTimeProvider();

    /// <summary>
    /// Runs calls at the first endpoint that answers. Returns their exit code, or reports why they failed. The member
    /// <paramref name="leaving"/> will stop during the calls, so it only names the others.
    /// </summary>
    public static async Task<int> RunAsync(
        this ConnectionOptions connection,
        ParseResult parsed,
        Func<MemberCalls, Task<int>> run,
        CancellationToken cancellation,
        string? leaving = null)
    {
        var console = parsed.InvocationConfiguration;
        var failures = new List<string>();
        var endpoints = connection.EndpointsOf(parsed).ToList();
        for (var i = 0; i < endpoints.Count; i++)
        {
            var endpoint = endpoints[i];
            using var channel = GrpcClient.Connect(endpoint, ReceiveBytesMax, connection.TlsOf(parsed));
            MemberCalls calls;
            try
            {
                calls = await OpenAsync(connection, channel, parsed, cancellation);
            }
            catch (RpcException exception) when (exception.StatusCode
                is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                failures.Add($"{endpoint.Authority}: {GrpcClient.ReasonOf(exception)}");
                continue;
            }
            catch (RpcException exception)
            {
                return await Running.FailAsync(console, GrpcClient.ReasonOf(exception));
            }

            if (leaving is not null && calls.Find(leaving)?.ID == calls.Answering)
            {
                // A password must not go from an encrypted endpoint to a plain one.
                var others = calls.Members.Where(member => member.ID != calls.Answering)
                    .SelectMany(member => member.ClientURLs, (_, url) => new Uri(url))
                    .Where(url => string.Equals(url.Scheme, endpoint.Scheme, StringComparison.Ordinal));
                endpoints = [.. endpoints, .. others.Except(endpoints)];
                failures.Add($"{endpoint.Authority} is {leaving} itself, and the command needs another member.");
                continue;
            }

            try
            {
                return await run(calls);
            }
            catch (RpcException exception)
            {
                return await Running.FailAsync(console, Explain(exception));
            }
        }

        return await Running.FailAsync(console, $"No endpoint answers. {string.Join(' ', failures)}");
    }

    /// <summary>
    /// Whether a member answers at one of its client URLs, and has a leader. One that lost its data has none.
    /// </summary>
    public static async Task<bool> IsRunningAsync(
        this ConnectionOptions connection, ParseResult parsed, Member member, CancellationToken cancellation)
    {
        foreach (var url in member.ClientURLs)
        {
            using var channel = GrpcClient.Connect(new Uri(url), ReceiveBytesMax, connection.TlsOf(parsed));
            try
            {
                var status = await channel.CallAsync<StatusRequest, StatusResponse>(
                    new StatusRequest(),
                    new CallOptions([], (_time.GetUtcNow() + _probeTimeout).UtcDateTime, cancellation));
                return status.Leader != 0;
            }
            catch (RpcException exception) when (exception.StatusCode
                is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                // It may answer at another URL.
            }
            catch (RpcException)
            {
                // It refuses the request, so it runs.
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the member with this ID; null if the endpoints are embedded stores, which list none.</summary>
    public static async Task<Member?> FindMemberAsync(
        this ConnectionOptions connection, ParseResult parsed, ulong id, CancellationToken cancellation)
    {
        foreach (var endpoint in connection.EndpointsOf(parsed))
        {
            using var channel = GrpcClient.Connect(endpoint, ReceiveBytesMax, connection.TlsOf(parsed));
            var calls = new MemberCalls(channel, () => OptionsOf([], cancellation));
            try
            {
                await calls.ReadAsync();
                return calls.Members.FirstOrDefault(member => member.ID == id);
            }
            catch (RpcException)
            {
                // The endpoint is an application, or it is down.
            }
        }

        return null;
    }

    /// <summary>Returns a client for the HTTP endpoints of a member. Like the gRPC calls, it uses no proxy.</summary>
    public static HttpClient OpenHttp(Uri endpoint, SslClientAuthenticationOptions tls, TimeSpan timeout) =>
        new(new SocketsHttpHandler { UseProxy = false, SslOptions = tls })
        {
            BaseAddress = endpoint,
            Timeout = timeout,
        };

    /// <summary>Says what to do about the errors that an operator can resolve.</summary>
    public static string Explain(RpcException exception) => GrpcClient.ReasonOf(exception) switch
    {
        "etcdserver: user name is empty" => $"The cluster needs a user: {UserArgument.HowToGive}.",
        "etcdserver: permission denied" => "Only a user with the role root may change members or users.",
        "etcdserver: unhealthy cluster" => "The change was refused because a voter is not connected: etcdserver: "
            + $"unhealthy cluster. Start that member, or replace it first. {ReplacementCheck.JustStarted}",
        "etcdserver: re-configuration failed due to not enough started members" =>
            "The change was refused because too few voters would be left: etcdserver: re-configuration failed due to "
            + "not enough started members.",
        "etcdserver: can only promote a learner member which is in sync with leader" =>
            "The learner has not received all data yet. Try again later.",
        var reason => reason,
    };

    private static async Task<MemberCalls> OpenAsync(
        ConnectionOptions connection, GrpcChannel channel, ParseResult parsed, CancellationToken cancellation)
    {
        var headers = await connection.LogInAsync(channel, parsed, OptionsOf([], cancellation));
        var calls = new MemberCalls(channel, () => OptionsOf(headers, cancellation));
        await calls.ReadAsync();
        return calls;
    }

    private static CallOptions OptionsOf(Metadata headers, CancellationToken cancellation) =>
        new(headers, (_time.GetUtcNow() + CallTimeout).UtcDateTime, cancellation);
}
