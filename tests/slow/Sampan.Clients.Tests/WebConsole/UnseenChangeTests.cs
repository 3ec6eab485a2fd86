using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using OpenQA.Selenium;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>Tests in a browser that an action changes only what its user saw, and happens once.</summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed class UnseenChangeTests
{
    private const string Text = "document.querySelector('textarea').value";

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Two_editors_conflict_and_a_text_stays_in_its_root()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        using var ann = gateway.OpenConsole("configuration/shop/edit");
        Review(ann, """{"L":["alpha","beta","gamma"]}""");
        ann.Confirm("Publish", "Release 1");
        ann.Press("Edit");
        using var bob = gateway.OpenConsole("configuration/shop/edit");
        bob.Fill("Values", """{"L":["alpha","BETA","gamma"]}""");
        Review(ann, """{"L":["beta","gamma"]}""");
        ann.Confirm("Publish", "Release 2");

        bob.Press("Review the changes");
        bob.ExpectView("has changed the document.");
        bob.Expect("[aria-label=Conflict]", "L:2\tgamma\tnot set");
        bob.Press("Begin again with release 2");
        bob.ExpectView("Your earlier text");
        Assert.DoesNotContain("alpha", $"{bob.Read(Text)}", StringComparison.Ordinal);

        const string Structure = """{"L":["BETA",null,"gamma"],"New":{"Ports":[1],"None":{},"Null":null}}""";
        Review(bob, """{"L":"\ud800"}""");
        bob.Expect("main", "half of a surrogate pair");
        Review(bob, Structure);
        bob.Expect("dialog", "Root /sampan");
        bob.Confirm("Publish", "Release 3");

        bob.Open("/configuration/shop/edit?root=/staging");
        bob.Fill("Values", """{"Staging":true}""");
        bob.Open("/configuration/shop/edit");
        bob.Expect("main", "those of release 3");
        Assert.Equal(Structure, JsonNode.Parse($"{bob.Read(Text)}")!.ToJsonString());

        ann.Press("Release 1");
        ann.Press("Return to this release");
        ann.Press("Review the changes");
        ann.Expect("dialog", "L:0\tBETA\talpha");
        ann.Confirm("Publish", "Release 4");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_secret_moves_with_its_item_and_no_member_gets_its_text()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        using var key = RSA.Create(2048);
        var reader = new { format = 1, publicKey = key.ExportSubjectPublicKeyInfo() };
        await gateway.PutAsync("/sampan/config/shop/readers/till", JsonSerializer.Serialize(reader));
        await gateway.PutAsync("/sampan/config/shop/current", """{"release":1,"last":1}""");
        await gateway.PutAsync("/sampan/config/shop/releases/1", """
            {"shape":"{\"B\":[{\"Url\":0,\"Key\":0},{\"Url\":0,\"Key\":0},{\"Url\":0,\"Key\":0}]}",
            "values":{"B:0:Url":"alpha","B:0:Key":"jwe:{a}","B:1:Url":"beta","B:1:Key":"jwe:{b}",
            "B:2:Url":"gamma","B:2:Key":"jwe:{c}"}}
            """);
        using var browser = gateway.OpenConsole("configuration/shop/edit");
        browser.Expect("main", "those of release 1");
        var edited = JsonNode.Parse($"{browser.Read(Text)}")!;
        edited["B"]!.AsArray().RemoveAt(0);
        browser.Read("""
            window.sent = '', window.fetch = (real => (url, request) =>
              (window.sent += request.body, real(url, request)))(window.fetch)
            """);

        Review(browser, edited.ToJsonString());
        browser.Expect("dialog", "Was B:1:Key. Its item has Url = beta.");
        browser.Expect("dialog", "Was B:2:Key. Its item has Url = gamma.");
        browser.ExpectView("Edit shop");
        browser.Fill("B:0:Key", "key of b\u00e9ta" + Keys.Enter);
        browser.Fill("B:1:Key", "key of" + Keys.Enter + "gamma");
        browser.Press("Encrypt and review");
        browser.Expect("dialog", "B:0:Url\talpha\tbeta");
        browser.Confirm("Publish", "Release 2 of shop is for all instances.");

        Assert.DoesNotContain("key of", $"{browser.Read("window.sent")}", StringComparison.Ordinal);
        Assert.Equal(
            ["B:0:Key=key of b\u00e9ta", "B:0:Url=beta", "B:1:Key=key of\ngamma", "B:1:Url=gamma"],
            await ReadAsApplicationAsync(cluster, key));
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_rollout_shows_its_instances_and_a_rejected_release_is_not_offered()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.PutAsync("/sampan/config/shop/current", """{"release":2,"last":2}""");
        await gateway.PutAsync("/sampan/config/shop/releases/1", """{"values":{"A":"wrong"}}""");
        await gateway.PutAsync("/sampan/config/shop/releases/2", """{"base":1,"baseRejected":true,"values":{}}""");
        await gateway.PutAsync(
            "/sampan/applied/shop/vm:80", """{"releases":{"shop":2},"labels":{"instance":"vm:80"}}""");
        using var browser = gateway.OpenConsole("configuration/shop");
        browser.Expect(".heading", "Edit");
        Assert.DoesNotContain("Roll back", browser.TextOf("main"), StringComparison.Ordinal);

        browser.Press("Edit");
        Review(browser, """{"A":1}""");
        browser.Fill("Only instances", "instance=127.0.0.1:80");
        browser.Expect("dialog", "0 of 1 running instance selected");
        browser.Press("Publish");
        browser.Expect("dialog", "selects no running instance. Change it");
        browser.Fill("Only instances", "instance=vm:80");
        browser.Expect("dialog", "1 of 1 running instance selected");
        browser.Confirm("Publish", "Release 3 of shop is for instance=vm:80.");
    }

    [ClientFact("chromium", "chromedriver", "kcat", Browser.Axe)]
    public async Task The_chosen_dead_letter_goes_once_and_its_page_stays()
    {
        var kafka = $"127.0.0.1:{Ports.Take(1)[0]}";
        await using var cluster = await LocalCluster.StartAsync(
            members: 1, hasPage: true, more: ("listen-kafka-address", kafka));
        await ChildProcess.OutputOfAsync(
            "sh", "-ec", $"seq -f 'letter-%g.' 0 23 | kcat -b {kafka} -m 60 -P -t a.g.dead -p 0 -H sampan-id=same");
        using var gateway = new Gateway(cluster);
        using var ann = gateway.OpenConsole("messages/topics/a.g.dead");
        using var bob = gateway.OpenConsole("messages/topics/a.g.dead?page=20");
        bob.Press("Delete same at 0/22");
        ann.Press("Next");
        ann.Press("Delete same at 0/21");
        ann.Expect("dialog", "letter-21.");

        ann.HoldNextAnswer("messages/delete");
        ann.Press("Delete");
        ann.Expect("dialog", "you can no longer cancel it");
        ann.Type(Keys.Escape);
        Assert.Equal(true, ann.Read("document.querySelector('dialog[open] .buttons :last-child').disabled"));
        ann.LoseHeldAnswer();
        ann.Expect("dialog", "may have taken effect");
        ann.Confirm("Delete", "Deleted same.");

        ann.Expect(".pages", "21 to 23 of 23");
        Assert.Equal(
            "letter-20.,letter-22.,letter-23.",
            ann.Read("[...document.querySelectorAll('.messages pre')].map(one => one.innerText).join()"));
        bob.Press("Delete");
        bob.Expect("dialog", "no longer at that position");
        ann.Press("Previous");
        ann.Expect(".pages", "1 to 20 of 23");
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_failed_run_is_repeated_once_by_two_users_and_a_lost_answer()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.EnableUsersAsync("/sampan/jobs");
        await using var shop = new Shop(cluster);
        await shop.StartAsync();
        await shop.ExportOnceAsync("north");
        using var ann = gateway.SignIn("ann", "jobs");
        using var root = gateway.SignIn("root", "jobs");
        root.Press("Repeat DEFAULT.once");
        ann.ExpectView("not scheduled");
        ann.Press("DEFAULT.single");
        ann.Expect("main", "Whole error");
        ann.Read("document.querySelector('summary').click()");
        ann.ExpectView("Shop.Export.Execute");
        ann.Press("Repeat DEFAULT.once");
        ann.Expect("dialog", "north");

        ann.HoldNextAnswer("jobs/repeat");
        ann.Press("Repeat");
        ann.LoseHeldAnswer();
        ann.Expect("dialog", "may have taken effect");
        ann.Confirm("Repeat", "DEFAULT.single starts now.");
        root.Press("Repeat");
        root.Expect("dialog", "already repeated by ann");

        ann.Expect("main", "succeeded");
        Assert.Equal(["north", "north"], shop.Exports);
    }

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task A_failing_saga_comes_first_and_an_earlier_dialog_replaces_no_request()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.EnableUsersAsync("/sampan");
        using var ann = gateway.SignIn("ann", "sagas");
        await using (var shop = new Shop(cluster))
        {
            await shop.StartAsync();
            shop.Unpayable["stuck"] = true;
            await shop.OrderAsync("stuck");
            await Task.WhenAll(Enumerable.Range(0, 60).Select(number => shop.OrderAsync($"later-{number}")));
            ann.Expect("main", "60 finished");
            ann.Expect("main tbody tr", "stuck\torder\tfailing");
            await shop.BorrowAsync("idle");
            ann.Open("/sagas/loan/idle");
            ann.Expect(".timeline", "waits for its signal");
        }

        ann.Press("Send signal");
        ann.Confirm("Send signal", "is stored");
        ann.Expect("main", "A signal for approval is stored, by ann.");

        ann.Press("Sagas");
        ann.Press("stuck");
        ann.Press("Retry");
        using var root = gateway.SignIn("root", "sagas/order/stuck");
        root.Press("Resolve");
        root.Fill("Reason", "paid by hand");
        root.Confirm("Resolve the step", "The request is stored");

        ann.Press("Retry");
        ann.Expect("dialog", "has changed meanwhile");
        ann.Expect("main", "resolve pay by root");
    }

    private static async Task<string[]> ReadAsApplicationAsync(LocalCluster cluster, RSA key)
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, key.ExportRSAPrivateKeyPem());
            using var values = new ConfigurationManager();
            values.AddSampanConfiguration(cluster.Endpoints[0], ["shop"], options =>
            {
                options.SecretKeyFile = path;
                options.LastGoodFile = string.Empty;
            });
            return
            [
                .. values.AsEnumerable().Where(one => one.Value is not null).Select(one => $"{one.Key}={one.Value}")
                    .Order(StringComparer.Ordinal),
            ];
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static void Review(Browser browser, string text)
    {
        browser.Fill("Values", text);
        browser.Press("Review the changes");
    }
}
