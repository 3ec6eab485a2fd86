using OpenQA.Selenium;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.Page;

/// <summary>Tests in a browser that what the console says is true, complete, and meant for its user.</summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed class StatementTests
{
    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Frozen_members_are_named_in_every_view_and_nothing_is_claimed_without_them()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.PutAsync("app/1", "one");
        using var browser = gateway.OpenConsole("keys");
        browser.Expect("main", "app/1");
        browser.Expect("#summary .version + .version", "Sampan");

        // This member has served the console.
        cluster.Freeze(0);
        browser.Expect("#condition", "Member m0 does not answer.");
        browser.Press("Cluster");
        browser.Expect("[aria-label=Members] tbody tr", "no answer");
        browser.Expect("[aria-label=Members] tbody", "\tleader\t");

        browser.Press("Keys");
        browser.Expect("main", "app/1");
        var spare = browser.Read("performance.getEntriesByType('resource').findLast(one => /kv/.test(one.name)).name");
        cluster.Freeze($"{spare}".Contains(cluster.Endpoints[1], StringComparison.Ordinal) ? 2 : 1);
        browser.Expect("#condition", "reaches no majority, so reads and writes fail.");
        browser.Expect("#age", "Outdated");
        browser.Press("Cluster");
        browser.ExpectView("The regions are unknown");
        Assert.DoesNotMatch("(?m)^leader|\tleader", browser.TextOf("[aria-label=Members]"));
        browser.Press("Jobs");
        browser.Expect("#failure", "The cluster is unavailable");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_view_ends_with_its_user_and_a_viewer_gets_no_buttons()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.PutAsync("vault", "gold");
        await gateway.PutAsync("/sampan/alarms/disk/1", "full");
        await gateway.PutAsync("/sampan/config/shop/current", """{"release":0}""");
        await gateway.PutAsync("/sampan/services/shop/a:80", """{"uris":{"http":"http://a:80"}}""");
        await gateway.EnableUsersAsync(mayWrite: false, "/sampan");
        using var browser = gateway.SignIn("root", "keys/etcd/vault");
        browser.Expect("main", "gold");
        browser.Read("window.ended = sessionStorage.token");
        browser.Press("Sign out");
        browser.Expect("#sign-in", "You have signed out.");
        Assert.DoesNotContain("gold", browser.TextOf("body"), StringComparison.Ordinal);

        // The same happens when a sign-in expires.
        browser.Read("sessionStorage.token = window.ended, sessionStorage.user = 'root'");
        browser.Expect("#failure", "Your sign-in has ended.");
        browser.Fill("User", "ann" + Keys.Tab + Gateway.Password + Keys.Enter);
        browser.Expect("#failure", "The user ann lacks a permission");
        Assert.DoesNotContain("gold", browser.TextOf("body"), StringComparison.Ordinal);
        browser.Press("What may I read?");
        browser.ExpectView("keys that begin with /sampan/");

        foreach (var (address, text) in ((string, string)[])
        [
            ("/alarms", "full"), ("/configuration", "shop"), ("/configuration/shop", "Releases"), ("/services", "a:80"),
        ])
        {
            browser.Open(address);
            browser.Expect("#view", text);
            Assert.Equal(0L, browser.Read("document.querySelectorAll('#view :is(button, .button)').length"));
        }
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Quotas_shares_and_shards_are_stated_as_they_are()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        var end = TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds();
        foreach (var (key, value) in ((string, string)[])
        [
            ($"quotas/q/partitions/{new string('a', 32)}", $$"""{"format":1,"permits":[[{{end}},9]]}"""),
            ($"quotas/q/partitions/{new string('b', 32)}", $$"""{"format":1,"permits":[[{{end}},7]]}"""),
            ("locks/quota:q/1", string.Empty),
            ("services/shop/a:80", """{"uris":{"http":"http://a:80"},"zone":"east"}"""),
            ("services/shop/b:80", """{"uris":{"http":"http://b:80"},"zone":"west"}"""),
            ("services/shop/c:80", """{"uris":{"http":"http://c:80"},"zone":"west"}"""),
            ("disabled/shop/c:80", "{}"),
            ("disabled/shop/weight/instance/c:80", """{"weight":0}"""),
            ("config/shards-crm/current", """{"release":1}"""),
            ("config/shards-crm/releases/1", """
                {"values":{"Shards:crm:Count":"1","Shards:crm:Servers:a":"Host=a","Shards:crm:Servers:b":"Host=b",
                "Shards:crm:Places:0":"a,b"}}
                """),
        ])
        {
            await gateway.PutAsync($"/sampan/{key}", value);
        }

        using var browser = gateway.OpenConsole("limits");
        browser.ExpectView("9 by the busiest partition");
        browser.Expect("main", "Locks appear here");
        browser.Press("Services");
        browser.ExpectView("100 % of the requests that stay in zone east, and 50 % of those for any zone");
        browser.Press("Enable c:80");
        browser.Confirm("Enable", "It gets no requests while its weight is 0.");
        browser.Press("Tenants");
        browser.ExpectView("0\tcrm\ta\tmoving to b");
    }

    [ClientFact("chromium", "chromedriver", "kcat", Browser.Axe)]
    public async Task Any_message_can_be_read_whole_and_a_reset_says_what_it_skips()
    {
        var kafka = $"127.0.0.1:{Ports.Take(1)[0]}";
        await using var cluster = await LocalCluster.StartAsync(
            members: 1, hasPage: true, more: ("listen-kafka-address", kafka));
        var kcat = $"kcat -b {kafka} -m 60 -q";
        await ChildProcess.OutputOfAsync("sh", "-ec", $$"""
            echo first | {{kcat}} -P -t orders -p 0
            {{kcat}} -G packing -X auto.offset.reset=earliest -e orders
            seq 40 | {{kcat}} -P -t orders -p 0
            printf '\377\001:\000\376\n' | {{kcat}} -P -t orders -p 0 -K:
            echo null: | {{kcat}} -P -t orders -p 0 -K: -Z
            echo empty: | {{kcat}} -P -t orders -p 0 -K:
            { yes "$(printf '\344\275\240')" | head -n 200000 | tr -d '\n'; echo END; } | {{kcat}} -P -t orders -p 0
            """);
        using var gateway = new Gateway(cluster);
        using var browser = gateway.OpenConsole("messages/topics/orders");
        browser.UseTimeZone("Asia/Shanghai");
        browser.ExpectView("The first 8,192 of 600,003 bytes");
        browser.Expect(".messages li:nth-child(2) > .badge", "empty");
        browser.Expect(".messages li:nth-child(3) > .badge", "null");
        browser.Expect(".messages li:nth-child(4)", @"\xff\x01");
        browser.Expect(".messages li:nth-child(4) pre", "00 fe");
        browser.Press("Show all");
        browser.Expect(".messages pre", "\u4f60END");

        browser.Press("Next");
        browser.Press("Next");
        browser.Expect(".messages li:last-child pre", "first");
        browser.Press("Previous");
        browser.Expect(".messages li:first-child pre", "24");
        Assert.Equal(true, browser.Read("document.querySelector('.messages').getBoundingClientRect().top > 0"));

        // In UTC, this time would be eight hours in the future.
        var shown = browser.Read("new Date(document.querySelector('time').dateTime).toLocaleString('sv-SE')");
        browser.Fill("Since", $"{shown} {Keys.Enter}");
        browser.Expect("main", "The oldest messages");
        browser.Expect(".messages", "partition 0");

        browser.Press("packing");
        browser.Press("Reset");
        browser.Fill("Continue at", "2972-01-31" + Keys.Enter);
        browser.Expect("dialog", "is in the future");
        browser.Fill("Continue at", "latest" + Keys.Enter);
        browser.Expect("dialog", "The group will skip 44 messages, and repeat 0 messages.");
        await ChildProcess.OutputOfAsync("sh", "-ec", $"echo unseen | {kcat} -P -t orders -p 0");
        browser.Confirm("Reset", "packing skips 44 and repeats 0 messages");
        browser.Expect("main", "0\tnone\t1");
    }
}
