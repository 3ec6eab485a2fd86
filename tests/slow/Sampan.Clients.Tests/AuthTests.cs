using Sampan.Cli;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>
/// Tests users, roles and permissions with etcdctl. If etcd is installed, both servers must give the same answers.
/// </summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed class AuthTests
{
    private const string Root = "--user root:secret ";
    private const string Ann = "--user ann:pw ";

    // Commands that depend on the previous ones, with an optional input.
    private static readonly (string Command, string Input)[] Story =
    [
        ("auth enable", ""),
        ("auth disable", ""),
        ("user add root:secret", ""),
        ("user add root:secret", ""),
        ("user add ann:pw", ""),
        ("user add bob --no-password", ""),
        ("user grant-role ann staff", ""),
        ("role add staff", ""),
        ("role add staff", ""),
        ("role grant-permission staff readwrite a c", ""),
        ("role grant-permission staff read c d", ""),
        ("role grant-permission staff write x --prefix=true", ""),
        ("role grant-permission missing read a", ""),
        ("role get staff", ""),
        ("role get missing", ""),
        ("role list", ""),
        ("user grant-role ann staff", ""),
        ("user grant-role ann staff", ""),
        ("user grant-role missing staff", ""),
        ("user get ann", ""),
        ("user get missing", ""),
        ("user list", ""),
        ("put b 1", ""),
        ("auth enable", ""),
        ("auth enable", ""),
        ("put a 1", ""),
        ("get a", ""),
        ("--user missing:pw get a", ""),
        ("--user ann:wrong get a", ""),
        (Root + "put a 1", ""),
        (Ann + "put a 2", ""),
        (Ann + "put c 2", ""),
        (Ann + "put d 2", ""),
        (Ann + "put x1 2", ""),
        (Ann + "put x1 2 --prev-kv", ""),
        (Ann + "get a", ""),
        (Ann + "get a d", ""),
        (Ann + "get a e", ""),
        (Ann + "get --from-key a", ""),
        (Ann + "get x1", ""),
        (Ann + "del a c", ""),
        (Ann + "del a d", ""),
        (Ann + "del x --prefix", ""),
        (Ann + "del x --prefix --prev-kv", ""),
        (Ann + "txn", "value(\"a\") = \"1\"\n\nput a 5\n\nget b\n\n"),
        (Ann + "txn", "value(\"d\") = \"1\"\n\nput a 5\n\nget b\n\n"),
        (Ann + "txn", "value(\"a\") = \"1\"\n\nput c 5\n\nget b\n\n"),
        (Ann + "txn", "value(\"a\") = \"1\"\n\nput a 5\n\nget d\n\n"),
        (Ann + "user list", ""),
        (Ann + "user get ann", ""),
        (Ann + "user get root", ""),
        (Ann + "role get staff", ""),
        (Ann + "role list", ""),
        (Ann + "role add other", ""),
        (Ann + "auth disable", ""),
        (Ann + "user passwd ann --interactive=false", "new\n"),
        (Root + "user delete root", ""),
        (Root + "user revoke-role root root", ""),
        (Root + "role delete root", ""),
        (Root + "role revoke-permission staff a c", ""),
        (Root + "role revoke-permission staff a c", ""),
        (Ann + "put a 3", ""),
        (Root + "user passwd ann --interactive=false", "new\n"),
        (Ann + "get c", ""),
        ("--user ann:new get c", ""),
        (Root + "user revoke-role ann staff", ""),
        (Root + "user revoke-role ann staff", ""),
        ("--user ann:new get c", ""),
        (Root + "role delete staff", ""),
        (Root + "role delete staff", ""),
        (Root + "user delete ann", ""),
        (Root + "user delete ann", ""),
        (Root + "get --from-key a", ""),
        (Root + "auth disable", ""),
        ("get --from-key a", ""),
    ];

    [ClientFact("etcdctl", "etcd")]
    public async Task Answers_are_those_of_etcd_at_every_member()
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var etcd = await RealEtcd.StartAsync();
        var differences = new List<string>();
        for (var i = 0; i < Story.Length; i++)
        {
            var (command, input) = Story[i];
            var own = Etcdctl.Normalise(
                await Etcdctl.RunAsync(cluster.Endpoints[i % cluster.Endpoints.Length], command, input));
            var theirs = Etcdctl.Normalise(await Etcdctl.RunAsync(etcd.Endpoint, command, input));
            if (!string.Equals(own, theirs, StringComparison.Ordinal))
            {
                differences.Add($"etcdctl {command}\nSampan: {own}\netcd: {theirs}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }
}
