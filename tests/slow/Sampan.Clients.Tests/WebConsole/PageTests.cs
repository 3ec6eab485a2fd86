using OpenQA.Selenium;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using static Sampan.Clients.Tests.WebConsole.Gateway;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>Tests what the console shows of the cluster itself, in a browser and with the keyboard only.</summary>
[Collection("One cluster at a time")]
public sealed class PageTests
{
    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Members_regions_and_keys_are_shown_and_what_is_wrong_comes_first()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.PostAsync("lease/grant", new { ID = "2748", TTL = "3000" });
        await gateway.PutAsync("app/1", "{\"id\":9007199254740993}");
        await gateway.PostAsync(
            "kv/put", new { key = Base64($"app/{Markup}"), value = Base64(Markup), lease = "2748" });
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [$"http://{cluster.Endpoints[0]}"],
            RequestTimeout = TimeSpan.FromMinutes(3),
        });
        await client.KeyValues().PutAsync("account/ann", "fifty");

        using var browser = gateway.OpenConsole();
        browser.ExpectView("All parts survive 1 more failure.");
        browser.Press("Cluster");
        browser.Expect("main", "m0 m1 m2");
        browser.ExpectView("leads 1, has 1 region");
        browser.Expect("main", $"http://{cluster.Endpoints[2]}");

        browser.Press("Keys");
        browser.Fill("Keys that begin with", "app/" + Keys.Enter);
        browser.ExpectView("2 keys");
        browser.Press("app/1");
        browser.ExpectView("{\n  \"id\": 9007199254740993\n}");
        browser.Press("Hex");
        browser.Expect("pre", "7b 22 69 64");
        browser.Open("/keys/store");
        browser.Press("account/ann");
        browser.Expect("pre", "fifty");
        browser.Open("/keys/leases");
        browser.ExpectView("abc");
        browser.Press($"app/{Markup}");
        browser.ExpectView(Markup);

        // This member has served the console, which continues with the answers of the others.
        browser.Press("Overview");
        await cluster.StopAsync(0);
        browser.Expect("#problems", "Member m0 does not answer.");
        browser.Expect("#problems", "One more failure can stop writes.");
        await cluster.StopAsync(1);
        browser.Expect("#problems .bad:first-child", "m2 reaches no majority, so reads and writes fail.");
        browser.Press("Cluster");
        browser.ExpectView("no answer");
        browser.Press("Overview");
        await cluster.StopAsync(2);
        browser.Expect("#problems .bad:first-child", "No member has answered since");
    }

    [ClientFact("chromium", "chromedriver", "node")]
    public async Task The_console_is_complete_through_a_tunnel_to_one_member()
    {
        const string Tunnel = """
            const net = require('net'), [from, to] = process.argv.slice(1).map(Number);
            net.createServer(near => require('stream').pipeline(near, net.connect(to, '127.0.0.1'), near, () => {}))
                .listen(from, '127.0.0.1', () => console.log('listening'));
            """;
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        var port = Ports.Take(1)[0];
        using var tunnel = new ChildProcess("node", "-e", Tunnel, $"{port}", cluster.Endpoints[0].Split(':')[1]);
        await tunnel.LineAsync("listening");

        using var browser = new Browser($"http://localhost:{port}/ui/");
        browser.Expect("#problems", "All parts survive 1 more failure.");
        browser.Expect("#problems", "There are no alarms.");
        Assert.Equal(
            true,
            browser.Read("performance.getEntriesByType('resource').every(one => one.name.startsWith(origin))"));

        browser.Read("""
            window.fetch = (real => (url, request) =>
              url.startsWith(origin) ? real(url, request) : Promise.reject(new TypeError()))(window.fetch)
            """);
        await cluster.StopAsync(2);
        browser.Expect("#problems", "Member m2 does not answer.");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Each_empty_view_says_what_would_appear_and_a_user_sees_only_what_the_role_allows()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        using var browser = gateway.OpenConsole();
        foreach (var view in (string[])["Sagas", "Messages", "Configuration", "Services", "Jobs", "Tenants"])
        {
            browser.Press(view);
            browser.Expect("h1", view);
            browser.ExpectView("appear here");
        }

        await gateway.PutAsync("/sampan/config/shards-crm/current", """{"release":1}""");
        await gateway.PutAsync("/sampan/config/shards-crm/releases/1", """
            {"values":{"Shards:crm:Servers:a":"Host=a","Shards:crm:Places:acme":"a",
            "ShardMarks:crm:Suspended:acme":"true"}}
            """);
        await gateway.PutAsync("/sampan/config/shards-wrong/current", """{"release":1}""");
        browser.ExpectView("acme\tcrm\ta\tsuspended");
        browser.Expect("main", "has no release 1");

        await gateway.PutAsync("secret", "1");
        await gateway.PutAsync("app/open", "1");
        await gateway.EnableUsersAsync("app");
        browser.Press("Overview");
        browser.ExpectView("The alarms are unknown without a user");
        browser.Press("Keys");
        browser.Expect("#failure", "only to its users");
        browser.Fill("User", "ann" + Keys.Tab + "wrong" + Keys.Enter);
        browser.Expect("#sign-in-error", "The user or password is wrong.");
        browser.Fill("Password", Password + Keys.Enter);
        browser.Expect("#user", "Signed in as ann");
        browser.Expect("main", "keys that begin with app/");
        browser.Fill("Keys that begin with", "app/ " + Keys.Enter);
        browser.Expect("main", "app/open");
        browser.Press("Sagas");
        browser.ExpectView("The user ann lacks a permission for this.");
        browser.Press("Messages");
        browser.ExpectView("The list has only those that the user ann may see.");
        browser.Press("Cluster");
        browser.Expect("main", "Only users with the role root see the regions.");
    }

    [ClientFact("chromium", "chromedriver", "kcat", Browser.Axe)]
    public async Task Topics_consumer_groups_and_dead_letters_are_shown_and_changed()
    {
        var kafka = $"127.0.0.1:{Ports.Take(1)[0]}";
        await using var cluster = await LocalCluster.StartAsync(
            members: 1, hasPage: true, more: ("listen-kafka-address", kafka));
        var kcat = $"kcat -b {kafka} -m 60 -q";
        await ChildProcess.OutputOfAsync("sh", "-ec", $$"""
            seq 2 | {{kcat}} -P -t orders -p 0
            {{kcat}} -G '{{Markup}}' -X auto.offset.reset=earliest -e orders
            seq -f '{"order":%g}' 30 | {{kcat}} -P -t orders -p 0
            seq 1 | {{kcat}} -P -t orders.a.retry -p 0
            for id in a b c; do
              echo '{{Markup}}' | {{kcat}} -P -t orders.a.dead -p 0 -k k$id -H sampan-id=$id -H sampan-error=boom
            done
            """);
        using var gateway = new Gateway(cluster);

        using var browser = gateway.OpenConsole("messages");
        browser.ExpectView("dead letters");
        browser.Press("orders");
        browser.ExpectView("32 messages");
        browser.Expect(".messages li:first-child pre", "{\n  \"order\": 30\n}");
        browser.Press(Markup);
        browser.ExpectView("0\tnone\t30");
        browser.Press("Reset");
        browser.Fill("Continue at", "1d" + Keys.Enter);
        browser.Expect("dialog", "repeat 2 messages");
        browser.Confirm("Reset", "skips 0 and repeats 2 messages");
        browser.Expect("main", "0\tnone\t32");

        // The alarm of the dead letters leads to them.
        browser.UseDarkTelephone();
        browser.Press("Overview");
        browser.Expect("main", "The page of the dead letters shows them. After a repair: select Retry");
        browser.Press("messages.orders.a");
        browser.ExpectView("The handler has failed.\nboom");
        browser.Press("Retry b at 0/1");
        browser.Confirm("Retry", "Retried b.");
        browser.Expect(".heading", "2 messages,");
        browser.Press("Delete c at 0/4");
        browser.Confirm("Delete", "Deleted c.");
        browser.Expect(".heading", "1 message,");
        browser.Open("/messages/topics/orders.a.retry");
        browser.Expect("h1", "orders.a.retry");
        browser.Fill("Key", "kb" + Keys.Enter);
        browser.Expect(".messages li:only-child", "kb");
    }
}
