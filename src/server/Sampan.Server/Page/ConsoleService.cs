using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Sampan.Base;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Operations;
using Sampan.Operations.Views;
using Sampan.Persistence;
using Sampan.Regions;
using Sampan.Server.KeyValues;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Sampan.Wire.Page;

namespace Sampan.Server.Page;

/// <summary>
/// Answers the console. A view calls the etcd API of this member as the user of the request, so the console needs no
/// rules of its own about permissions.
/// </summary>
internal sealed class ConsoleService(MemberCore member, EtcdPart etcd, ConsoleViews views)
{
    /// <summary>The author of changes while the cluster has no users.</summary>
    public const string Anonymous = "the console";

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(30);

    private readonly QueueViews _queue = new(member.Queue);

    /// <summary>The paths of the console in the JSON gateway, which refuses the pages of other sites.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Paths =>
    [
        new("/v3/page/ask", "sampan.page.Console/Ask"),
        new("/v3/page/kv/scan", "sampan.v1.Kv/Scan"),
        new("/v3/page/kv/get", "sampan.v1.Kv/Get"),
        .. QueueService.Paths,
    ];

    /// <summary>Builds the service.</summary>
    public GrpcServiceDefinition Build() =>
        new GrpcServiceBuilder(ConsoleReflection.Descriptor.Services[0], FindUserAsync)
            .Unary<ViewQuestion, ViewAnswer>("Ask", AskAsync)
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
        // A member that has just started may not have applied the entry that enabled the users.
        await etcd.CatchUpAsync(call.Cancellation).ConfigureAwait(false);
        return await etcd.Users.FindAsync(call).ConfigureAwait(false);
    }

    private async ValueTask<ViewAnswer> AskAsync(ViewQuestion question, GrpcCall call)
    {
        await PageMemory.ReserveAsync(call).ConfigureAwait(false);
        using var limit = new CancellationTokenSource(_timeLimit, member.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, call.Cancellation);
        try
        {
            var answer = await AnswerAsync(question, call, either.Token).ConfigureAwait(false);
            return new ViewAnswer { Json = answer.ToJsonString() };
        }
        catch (ViewException failure)
        {
            throw new GrpcException((GrpcStatusCode)failure.Status, failure.Message, failure);
        }
        catch (RaftException failure)
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, failure.Message, failure);
        }
        catch (OperationCanceledException late) when (limit.IsCancellationRequested)
        {
            throw new GrpcException(
                GrpcStatusCode.DeadlineExceeded, "The request took too long. A change may be incomplete.", late);
        }
    }

    private Task<JsonObject> AnswerAsync(ViewQuestion question, GrpcCall call, CancellationToken cancellation)
    {
        var user = call.Caller as AuthUser;
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var field in question.Fields)
        {
            fields[field.Name] = field.Value;
        }

        switch (question.View)
        {
            case "topics/list":
                return _queue.ListTopicsAsync(ViewFields.Of(fields), user, cancellation);
            case "groups/list":
                return _queue.ListGroupsAsync(ViewFields.Of(fields), user, cancellation);
            case "regions/list":
                return RegionViews.ListAsync(member.Host, ViewFields.Of(fields), user, cancellation);
        }

        var view = views.Find(question.View) ?? throw new GrpcException(
            GrpcStatusCode.Unimplemented,
            $"This server has no view {PlainText.Name(question.View)}. Jobs and tenants need `sampan server` or "
                + "`sampan dev`.");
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
        return new(user?.Name ?? Anonymous, MayWrite, new ClusterStorage(member.Keys) { CheckRights = Check });

        bool MayWrite(string prefix) =>
            user is null or { IsRoot: true } || user.Writes.Covers(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)));

        void Check(KeyRange keys, bool isWrite) => rights.Check(call, [new RequestedKeys(keys, isWrite)]);
    }
}
