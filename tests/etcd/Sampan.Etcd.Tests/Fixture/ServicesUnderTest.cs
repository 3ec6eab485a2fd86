using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Tests.Fixture;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.Testing;

namespace Sampan.Etcd.Tests.Fixture;

/// <summary>The services with a fake group. Calls use the complete gRPC pipeline, but no network.</summary>
internal sealed class ServicesUnderTest
{
    /// <summary>In every header.</summary>
    public const ulong ClusterId = FakeGroup.ClusterId;

    /// <summary>In every header.</summary>
    public const ulong MemberId = FakeGroup.MemberId;

    private readonly RequestDelegate _pipeline;
    private readonly TaskCompletionSource _isUnread = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates services with these options.</summary>
    public ServicesUnderTest(
        Func<EtcdServiceOptions, EtcdServiceOptions>? change = null, long responseBytes = ResponseBudget.TotalBytesMax)
    {
        var options = new EtcdServiceOptions
        {
            ClusterId = ClusterId,
            MemberId = MemberId,
            PeerUrls = new Dictionary<ulong, IReadOnlyList<string>> { [2] = ["http://two:2380"] },
        };
        Leases = new LeaseClock(Time);
        var observers = new EtcdObservers { Leases = Leases, Watches = Watches };
        var group = new FakeGroup(observers.Revisions, Leases, observers.Users, alarms: observers.Alarms);
        Groups = new FakeDirectory { Group = group };

        // As the first check for expired leases does.
        Leases.BeginTerm(group.Term);
        _ = Watches.RunAsync(Groups, Time, CancellationToken.None);
        var services = new ServiceCollection();
        services.AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance);
        services.AddSingleton<IHostApplicationLifetime>(new Lifetime());
        var app = new ApplicationBuilder(services.BuildServiceProvider());
        app.UseGrpc(
            EtcdServices.Build(
                change?.Invoke(options) ?? options, Groups, observers, new(NullLogger.Instance, Time), Time),
            new GrpcServerOptions { ReceiveBytesMax = 4 * 1024 * 1024 },
            Time,
            responses: new ResponseBudget(responseBytes, Time) { ResponseBytesMax = responseBytes });
        _pipeline = app.Build();
    }

    /// <summary>The clock of all components.</summary>
    public ManualTime Time { get; } = new();

    /// <summary>The directory that contains the group.</summary>
    public FakeDirectory Groups { get; }

    /// <summary>The deadlines of the leases.</summary>
    public LeaseClock Leases { get; }

    /// <summary>The watchers.</summary>
    public EtcdWatches Watches { get; } = new(new WatchOptions { Seed = 1, StreamBytesMax = 10_000 });

    /// <summary>The group.</summary>
    public FakeGroup Group => Groups.Group ?? throw new InvalidOperationException("there is no group");

    /// <summary>The certificate of the client, as TLS has accepted it.</summary>
    public X509Certificate2? Certificate { get; set; }

    /// <summary>If set, callers read the end of large responses only when this task completes.</summary>
    public Task? Readers { get; set; }

    /// <summary>Completes when a large response was built and waits for its reader.</summary>
    public Task Unread => _isUnread.Task;

    /// <summary>Calls a method. The name needs no package for etcd's own services.</summary>
    public Task<Answer> CallAsync(string method, IMessage request, params (string Name, string Value)[] metadata) =>
        CallAsync(method, request.ToByteArray(), CancellationToken.None, metadata);

    /// <summary>Calls a method with bytes.</summary>
    public Task<Answer> CallAsync(
        string method, byte[] request, CancellationToken gone, params (string Name, string Value)[] metadata) =>
        StreamAsync(method, [request], gone, metadata);

    /// <summary>Calls a method with several requests.</summary>
    public Task<Answer> StreamAsync(
        string method, byte[][] requests, CancellationToken gone, params (string Name, string Value)[] metadata)
    {
        Task<Answer>? call = null;
        RunInline(() => call = RunAsync(method, requests, metadata, gone));
        return call ?? throw new InvalidOperationException("it was not called");
    }

    /// <summary>Opens a watch stream.</summary>
    public WatchClient Watch(params (string Name, string Value)[] metadata) => Open("Watch/Watch", metadata);

    /// <summary>Opens a stream of any method, to send requests and wait for its end.</summary>
    public WatchClient Open(string method, params (string Name, string Value)[] metadata) =>
        new(NewCall(method, metadata), _pipeline);

    /// <summary>Returns the status of a call that has ended; null if it has none.</summary>
    public static (GrpcStatusCode Code, string Message)? StatusOf(HttpContext http)
    {
        var trailers = http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers;
        var status = trailers.ContainsKey("grpc-status") ? trailers : http.Response.Headers;
        return status.TryGetValue("grpc-status", out var code)
            ? ((GrpcStatusCode)int.Parse(code.ToString(), CultureInfo.InvariantCulture),
                Uri.UnescapeDataString(status["grpc-message"].ToString()))
            : null;
    }

    /// <summary>Advances the time. Code that waited for it has run when this method returns.</summary>
    public void Advance(TimeSpan duration) => RunInline(() => Time.Advance(duration));

    /// <summary>Advances the time until a call has ended.</summary>
    public async Task<Answer> EndAsync(Task<Answer> call)
    {
        while (!call.IsCompleted)
        {
            Advance(TimeSpan.FromMilliseconds(10));
            await Task.Yield();
        }

        return await call;
    }

    // Without a synchronization context, continuations run on the thread that completes their task. So no test depends
    // on other threads.
    private static void RunInline(Action action)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private async Task<Answer> RunAsync(
        string method, byte[][] requests, (string Name, string Value)[] metadata, CancellationToken gone)
    {
        using var answer = new AnswerStream(Readers ?? Task.CompletedTask, () => _isUnread.TrySetResult());
        var http = NewCall(method, metadata);
        http.RequestAborted = gone;
        using var sent = new MemoryStream([.. requests.SelectMany(Framed)]);
        http.Request.Body = sent;
        http.Response.Body = answer;
        await _pipeline(http);
        await http.Response.CompleteAsync();

        // A caller that is gone gets no response.
        return StatusOf(http) is var (code, message)
            ? new Answer(code, message, answer.ToArray())
            : new Answer(GrpcStatusCode.Cancelled, string.Empty, []);
    }

    private DefaultHttpContext NewCall(string method, (string Name, string Value)[] metadata)
    {
        var http = new DefaultHttpContext();
        http.Features.Set<IHttpResponseTrailersFeature>(new Trailers());
        http.Connection.ClientCertificate = Certificate;
        http.Request.Method = "POST";
        http.Request.Protocol = "HTTP/2";
        http.Request.ContentType = "application/grpc";
        http.Request.Path = method.Contains('.', StringComparison.Ordinal) ? $"/{method}" : $"/etcdserverpb.{method}";
        foreach (var (name, value) in metadata)
        {
            http.Request.Headers[name] = value;
        }

        return http;
    }

    private static byte[] Framed(byte[] message)
    {
        var framed = new byte[Answer.PrefixBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), message.Length);
        message.CopyTo(framed, Answer.PrefixBytes);
        return framed;
    }

    private sealed class Trailers : IHttpResponseTrailersFeature
    {
        IHeaderDictionary IHttpResponseTrailersFeature.Trailers { get; set; } = new HeaderDictionary();
    }

    private sealed class Lifetime : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => CancellationToken.None;

        public CancellationToken ApplicationStopping => CancellationToken.None;

        public CancellationToken ApplicationStopped => CancellationToken.None;

        public void StopApplication()
        {
        }
    }
}
