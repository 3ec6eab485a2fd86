using System.Collections.Frozen;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Base;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.MultiRaft.Abstractions;
using Sampan.Operations;
using Sampan.Operations.Views;
using Sampan.Persistence;
using Sampan.Protocol.Etcd;
using Sampan.Regions;
using Sampan.Server.KeyValues;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Sampan.Wire.Page;

namespace Sampan.Server.WebConsole;

/// <summary>
/// Answers the console. A view of Sampan.Operations calls the etcd API of this member as the user of the request, so it
/// needs no rules of its own about permissions.
/// </summary>
internal sealed class ConsoleService(
    MemberCore member, EtcdPart etcd, ConsoleViews views, ConsoleSessions sessions, ClusterReadings cluster)
{
    /// <summary>The author of changes while the cluster has no users.</summary>
    public const string Anonymous = "the console";

    /// <summary>The error of a request that waits in vain for a leader.</summary>
    public const string Unavailable = "The cluster is unavailable: it does not confirm reads.";

    // A request can change data, so it runs only once. A larger response is counted when it is sent.
    private const int ExpectedBytes = 1024 * 1024;

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(30);

    private readonly ActionResults _results = new();
    private readonly FrozenDictionary<string, MemberView> _own = new TopicViews(member.Queue).All
        .Concat(new GroupViews(member.Queue).All).Concat([new RegionViews(member.Host, cluster).List, UserView.Ranges])
        .ToFrozenDictionary(view => view.Name, StringComparer.Ordinal);

    /// <summary>The paths of the console in the JSON gateway, which refuses the pages of other sites.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Paths =>
    [
        new("/v3/page/ask", "sampan.page.Console/Ask"),
        new("/v3/page/sign-in", "sampan.page.Console/SignIn"),
        new("/v3/page/sign-out", "sampan.page.Console/SignOut"),
        new("/v3/page/kv/scan", "sampan.v1.Kv/Scan"),
        new("/v3/page/kv/get", "sampan.v1.Kv/Get"),
    ];

    /// <summary>Builds the service.</summary>
    public GrpcServiceDefinition Build() =>
        new GrpcServiceBuilder(ConsoleReflection.Descriptor.Services[0], FindUserAsync)
            .Unary<ViewQuestion, ViewAnswer>("Ask", AskAsync)
            .For(GrpcServiceBuilder.Anyone)
            .Unary<Credentials, Session>("SignIn", SignInAsync)
            .Unary<Session, Session>("SignOut", SignOutAsync)
            .Build();

    private static async Task<byte[]> SendAsync(InnerCalls calls, string path, byte[] request, CancellationToken stop)
    {
        try
        {
            return (await calls(path, request, stop).ConfigureAwait(false)).ToArray();
        }
        catch (GrpcException refusal)
        {
            throw new RpcException(new Status((StatusCode)refusal.Code, refusal.Message));
        }
        catch (OperationCanceledException)
        {
            throw new RpcException(Status.DefaultCancelled);
        }
    }

    private async ValueTask<object?> FindUserAsync(GrpcCall call)
    {
        try
        {
            // A member that has just started may not have applied the entry that enabled the users.
            await etcd.CatchUpAsync(call.Cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, Unavailable, failure);
        }

        return await etcd.Users.FindAsync(call).ConfigureAwait(false);
    }

    private async ValueTask<Session> SignInAsync(Credentials credentials, GrpcCall call)
    {
        var request = new AuthenticateRequest { Name = credentials.Name, Password = credentials.Password };
        var response = await call.OpenInnerCalls()(
            "/etcdserverpb.Auth/Authenticate", request.ToByteArray(), call.Cancellation).ConfigureAwait(false);
        return new Session { Token = sessions.Open(AuthenticateResponse.Parser.ParseFrom(response.Span).Token) };
    }

    private async ValueTask<Session> SignOutAsync(Session session, GrpcCall call)
    {
        try
        {
            var error = await sessions.EndAsync(session.Token, call.Cancellation).ConfigureAwait(false);
            return error == EtcdError.None ? new Session() : throw EtcdErrors.Of(error);
        }
        catch (RaftException failure)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, Unavailable, failure);
        }
    }

    private async ValueTask<ViewAnswer> AskAsync(ViewQuestion question, GrpcCall call)
    {
        if (!await call.Response.ExpectAsync(ExpectedBytes, ResponseKind.Read, call.Cancellation).ConfigureAwait(false))
        {
            throw new GrpcException(GrpcStatusCode.ResourceExhausted, $"sampan: {ResponseLease.Refusal}");
        }

        if (!IsChange(question.View))
        {
            return new() { Json = await AnswerAsync(question, call, call.Cancellation).ConfigureAwait(false) };
        }

        // A lost connection must not leave half of a change, and the request that follows gets its result.
        Task<string> ChangeAsync() => AnswerAsync(question, call, CancellationToken.None);
        var change = question.Fields.Any(field => field.Name is "actionId")
            ? _results.RunOnceAsync((call.Caller as AuthUser)?.Name, question, ChangeAsync)
            : ChangeAsync();
        return new() { Json = await change.ConfigureAwait(false) };
    }

    private bool IsChange(string view) =>
        _own.GetValueOrDefault(view)?.IsChange ?? views.Find(view)?.Logged is not null;

    private async Task<string> AnswerAsync(ViewQuestion question, GrpcCall call, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_timeLimit, member.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return (await RunViewAsync(question, call, either.Token).ConfigureAwait(false)).ToJsonString();
        }
        catch (ViewException failure)
        {
            throw new GrpcException((GrpcStatusCode)failure.Status, failure.Message, failure);
        }
        catch (CommandException failure)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"{PlainText.Line(failure.Message)}.", failure);
        }
        catch (RaftException failure)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, failure.Message, failure);
        }
        catch (OperationCanceledException late) when (limit.IsCancellationRequested)
        {
            throw new GrpcException(GrpcStatusCode.DeadlineExceeded, "The request took too long.", late);
        }
    }

    private Task<JsonObject> RunViewAsync(ViewQuestion question, GrpcCall call, CancellationToken cancellation)
    {
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var field in question.Fields)
        {
            fields[field.Name] = field.Value;
        }

        if (_own.TryGetValue(question.View, out var own))
        {
            return own.AnswerAsync(new MemberRequest(fields, call, etcd.Users.Audit, cancellation));
        }

        var view = views.Find(question.View) ?? throw new GrpcException(
            GrpcStatusCode.Unimplemented,
            $"This server has no view {PlainText.Name(question.View)}. Jobs and tenants need `sampan server` or "
                + "`sampan dev`.");
        var user = call.Caller as AuthUser;
        if (view.Logged is { } logged)
        {
            var subject = logged.Append("root").Where(name => fields.GetValueOrDefault(name)?.Length > 0)
                .Select(name => $"{name}={PlainText.Name(fields[name])}");
            etcd.Users.Audit.Requested(user?.Name, call.Peer, view.Name, string.Join(' ', subject));
        }

        var calls = call.OpenInnerCalls();
        var invoker = new MemberInvoker((path, request, stop) => SendAsync(calls, path, request, stop));
        return ConsoleViews.AnswerAsync(view, fields, invoker, ViewUserOf(user, call), member.Time, cancellation);
    }

    private ViewUser ViewUserOf(AuthUser? user, GrpcCall call)
    {
        var rights = new KeyRights(etcd.Users, member.Time);
        var keys = new ClusterStorage(member.Keys) { CheckRights = Check };
        return new(user?.Name ?? Anonymous, MayRead, MayWrite, keys);

        bool MayRead(string prefix) =>
            user is null or { IsRoot: true } || user.Reads.Covers(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)));

        bool MayWrite(string prefix) =>
            user is null or { IsRoot: true } || user.Writes.Covers(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)));

        void Check(KeyRange keys, bool isWrite) => rights.Check(call, [new RequestedKeys(keys, isWrite)]);
    }
}
