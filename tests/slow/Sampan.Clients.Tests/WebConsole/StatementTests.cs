using OpenQA.Selenium;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.WebConsole;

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

        // The view does not wait until its own request fails.
        browser.HoldNextAnswer("jobs/list");
        browser.Press("Jobs");
        browser.Expect("#failure", "The cluster is unavailable");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_view_without_an_answer_says_so_and_its_request_ends_with_it()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        using var browser = gateway.OpenConsole("services");
        browser.HoldNextAnswer("jobs/list");
        browser.Press("Jobs");
        browser.Expect("#failure", "has not answered for 3 seconds.");
        browser.Expect("#age", "Loading");

        // A browser has six connections to a member, and the state of the cluster needs one of them.
        browser.Press("Services");
        browser.ExpectView("appear here");
        Assert.Equal(true, browser.Read("window.heldSignal.aborted"));
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_move_is_shown_while_it_copies_and_every_view_names_an_interrupted_one()
    {
        const string Move = """{"format":1,"source":"a","target":"b","author":"ann","time":"2027-01-04T09:00:00Z"}""";
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        foreach (var (key, value) in ((string, string)[])
        [
            ("config/shards-crm/current", """{"release":1}"""),
            ("config/shards-crm/releases/1", """
                {"values":{"Shards:crm:Servers:a":"Host=a","Shards:crm:Servers:b":"Host=b","Shards:crm:Places:acme":"a",
                "Shards:crm:Places:closed":"a,b","Shards:crm:Places:done":"b","Shards:crm:Places:wrong":"a"}}
                """),
            ("moves/crm/acme", Move), ("moves/crm/acme/running", string.Empty),
            ("moves/crm/closed", Move), ("moves/crm/closed/running", string.Empty),
            ("moves/crm/done", Move), ("moves/crm/wrong", "{"), ("moves/deleted/acme", Move), ("moves/a b", Move),
        ])
        {
            await gateway.PutAsync($"/sampan/{key}", value);
        }

        using var browser = gateway.OpenConsole("tenants");
        browser.ExpectView("acme\tcrm\ta\tcopying to b");
        browser.Expect("main", "closed\tcrm\ta\tmoving to b");
        browser.Expect("main", "done\tcrm\tb\tplaced");
        browser.Expect("main", "wrong\tcrm\ta\tplaced");
        browser.Expect("#summary", "No problems");

        // The lease of a killed command ends.
        foreach (var tenant in (string[])["closed", "acme"])
        {
            var key = Gateway.Base64($"/sampan/moves/crm/{tenant}/running");
            await gateway.PostAsync("kv/deleterange", new { key });
            browser.Expect("#view", $"{tenant}\tcrm\ta\tmove to b interrupted");
        }

        browser.ExpectView("The shard can be closed, so its requests can fail.");
        browser.Press("Jobs");
        browser.Expect("#condition", "2 moves of shards are interrupted");
        browser.Press("Overview");
        browser.Expect("#problems", "2 moves of shards are interrupted");
        browser.Expect("#summary", "1 problem");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task An_alarm_names_the_controls_of_the_console_and_keeps_the_text_of_an_application()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.PutAsync(
            "/sampan/alarms/sagas.order.pay/1",
            "After a repair: `sampan sagas retry order 1`. By hand: `sampan sagas resolve order 1 --reason TEXT`");
        await gateway.PutAsync("/sampan/alarms/till/1", "Run `sampan alarms test`.");
        using var browser = gateway.OpenConsole();
        browser.ExpectView("After a repair: select Retry. By hand: select Resolve");
        browser.Expect("main", "Run `sampan alarms test`.");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Any_key_and_setting_can_be_read_whole_and_leases_refresh()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        var padding = new string('a', 3000);
        await gateway.PutAsync("\u043a\\1", $"{new string('a', 70_000)}\u200fEND");
        await gateway.PutAsync("/sampan/config/shop/current", """{"release":2,"last":2}""");
        await gateway.PutAsync("/sampan/config/shop/releases/1", $$$"""{"values":{"A":"{{{padding}}}OLD"}}""");
        await gateway.PutAsync(
            "/sampan/config/shop/releases/2", $$$"""{"base":1,"values":{"A":"{{{padding}}}NEW"}}""");
        using var browser = gateway.OpenConsole("keys");
        browser.Press("\u043a\\\\1");
        browser.Press("Show all");
        browser.Expect("pre", "a\u27e8U+200F\u27e9END");

        browser.Open("/configuration/shop");
        browser.Press("Release 2");
        browser.Expect("ins", "aNEW");

        browser.Open("/keys/leases");
        browser.Expect("main", "Leases appear here");
        await gateway.PostAsync("lease/grant", new { ID = "2748", TTL = "3000" });
        browser.Expect("main", "abc");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_failed_trigger_keeps_its_outcome_and_its_alarm_when_another_one_succeeds()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.EnableUsersAsync("/sampan");
        await using var shop = new Shop(cluster);
        await shop.StartAsync();
        using var browser = gateway.SignIn("ann", "jobs?q=export");
        await shop.ScheduleExportAsync("north");
        browser.Expect("tr[data-key$=yearly]", "failed\n");
        await shop.ScheduleExportAsync("south", trigger: "second");
        browser.Expect("tr[data-key$=second]", "succeeded");
        browser.Expect("tr[data-key$=yearly]", "failed\n");
        browser.Press("Overview");
        browser.Expect("main", "The archive is down.");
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
        await ChildProcess.OutputOfAsync("sh", "-ec", $"echo later | {kcat} -P -t orders -p 0");
        browser.Expect("main", "0\tnone\t2");
    }
}
