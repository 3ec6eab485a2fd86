using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Connections;
using Sampan.Earlier;
using Sampan.Protocol.Etcd;
using Sampan.Server.Users;

namespace Sampan.Cli.Services;

/// <summary><c>sampan grant</c>: gives the user of a .NET service the permissions that the packages need.</summary>
internal static class GrantCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var service = new Argument<string>("SERVICE") { Description = "The name of the service." };
        var user = new Option<string?>("--to") { Description = "The user; by default SERVICE.", HelpName = "user" };
        var sent = Many("--send", "topic", "A topic that the service sends to.");
        var handled = Many("--handle", "topic[:group]", "A topic that the service has a handler for.");
        var keys = Many("--keys", "prefix", "A prefix in the key-value store, such as account/.");
        var maps = Many("--tenants", "map", "A shard map in which the service adds and changes tenants.");
        var documents = Many("--config", "document", "Another document that the service reads, such as shards-crm.");
        var sagas = Many("--saga", "name", "A saga that another service has too, or that has stored data.");
        var schedulers = Many("--scheduler", "name", "The same for a scheduler with another name than SERVICE.");
        var locks = Many("--lock", "prefix", "The beginning of the names of further locks.");
        var prefix = new Option<string?>("--topic-prefix") { Description = "Its TopicPrefix.", HelpName = "prefix" };
        var command = new ExplainedCommand(
            "grant",
            "Gives the user of a service its permissions.",
            """
            Creates the role SERVICE, and gives it to the user. The role allows discovery, rate
            limits, raising alarms, what the options name, and what is the service's own: its
            document and `shared`, its cache and scheduler, and the locks whose names begin with
            SERVICE/.
            At its start, the service also gets the sagas, schedulers and leader services that
            it declares, if they are new.
            With --root or --topic-prefix, the role has a name for that environment. Give each
            environment its own user, with --to.
            Create the user first, with `etcdctl user add`. The command only adds permissions,
            so you can run it again. It needs the role root.

            Examples:
              sampan grant orders
              sampan grant wallet --send payments --handle payments --tenants crm
              sampan grant orders --root /staging --topic-prefix staging- --to orders-staging
            """)
        {
            service, user, sent, handled, keys, maps, documents, sagas, schedulers, locks, prefix,
        };
        connection.AddTo(command);
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, cluster => GrantAsync(
            parsed.InvocationConfiguration,
            cluster.Connection,
            new ServiceRights(parsed.GetRequiredValue(service), cluster.Connection.Root)
            {
                User = parsed.GetValue(user) ?? parsed.GetRequiredValue(service),
                Sent = parsed.GetValue(sent) ?? [],
                Handled = parsed.GetValue(handled) ?? [],
                Keys = parsed.GetValue(keys) ?? [],
                Maps = parsed.GetValue(maps) ?? [],
                Documents = parsed.GetValue(documents) ?? [],
                Sagas = parsed.GetValue(sagas) ?? [],
                Schedulers = parsed.GetValue(schedulers) ?? [],
                Locks = parsed.GetValue(locks) ?? [],
                TopicPrefix = parsed.GetValue(prefix) ?? string.Empty,
            },
            cancellation)));
        return command;
    }

    private static Option<string[]> Many(string name, string value, string description) =>
        new(name) { Description = $"{description} Can be repeated.", HelpName = value };

    // The summary precedes the role, so that no service starts with the role but without the summary.
    private static async Task RecordEarlierJobsAsync(EtcdConnection cluster, CancellationToken stop)
    {
        var key = EarlierJobs.KeyIn(cluster.Root);
        while (true)
        {
            var stored = (await cluster.ReadAsync(EtcdRange.Key(key), stop)).Find(key);
            var summary = (await EarlierJobs.SummarizeAsync(cluster, stop))?.ToJson();
            if (string.Equals(summary, stored?.Text, StringComparison.Ordinal))
            {
                return;
            }

            var revision = stored?.ModRevision ?? 0;
            var change = summary is null
                ? new EtcdTransaction().Delete(key, revision)
                : new EtcdTransaction().Put(key, summary, revision);
            if ((await cluster.WriteAsync(change, stop)).IsApplied)
            {
                return;
            }
        }
    }

    private static async Task<int> GrantAsync(
        InvocationConfiguration console, EtcdConnection cluster, ServiceRights rights, CancellationToken stop)
    {
        var user = rights.User;
        var role = rights.Role;
        var users = await CallAsync("UserList", new AuthUserListRequest(), AuthUserListResponse.Parser);
        var mistake = rights.FindMistake() ?? (users.Users.Contains(user) ? null
            : $"There is no user {PlainText.Name(user)}. Create it with `etcdctl user add`, or give --to.");
        if (mistake is not null)
        {
            return await Running.FailAsync(console, mistake);
        }

        await RecordEarlierJobsAsync(cluster, stop);
        var roles = await CallAsync("RoleList", new AuthRoleListRequest(), AuthRoleListResponse.Parser);
        if (!roles.Roles.Contains(role))
        {
            await CallAsync("RoleAdd", new AuthRoleAddRequest { Name = role }, AuthRoleAddResponse.Parser);
        }

        var before = await CallAsync("RoleGet", new AuthRoleGetRequest { Role = role }, AuthRoleGetResponse.Parser);
        foreach (var permission in rights.ListMissing(before.Perm))
        {
            var grant = new AuthRoleGrantPermissionRequest { Name = role, Perm = permission };
            await CallAsync("RoleGrantPermission", grant, AuthRoleGrantPermissionResponse.Parser);
        }

        var membership = new AuthUserGrantRoleRequest { User = user, Role = role };
        await CallAsync("UserGrantRole", membership, AuthUserGrantRoleResponse.Parser);
        await Running.WriteLineAsync(
            console.Output,
            $"The user {PlainText.Name(user)} has the role {role}. `etcdctl role get {role}` shows it.");
        return 0;

        Task<TResponse> CallAsync<TRequest, TResponse>(string method, TRequest request, MessageParser<TResponse> parser)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse> => cluster.CallAsync(
                EtcdMethods.Create(MethodType.Unary, "Auth", method, new MessageParser<TRequest>(() => new()), parser),
                request,
                cluster.Limits,
                stop);
    }
}
