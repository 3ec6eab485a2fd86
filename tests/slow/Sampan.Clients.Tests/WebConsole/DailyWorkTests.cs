using OpenQA.Selenium;
using Sampan.TestSupport.Levels;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>Does a team's work with a real application in a browser, as a user who is not root.</summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed class DailyWorkTests
{
    private static readonly string[] _parts =
    [
        "acknowledged", "alarms", "applied", "config", "disabled", "jobs", "kv//sampan/sagas", "locks", "quotas",
        "sagas", "services",
    ];

    [ClientFact("chromium", "chromedriver", Browser.Axe)]
    public async Task Each_action_has_its_effect_on_the_application()
    {
        await using var cluster = await LocalCluster.StartAsync(members: 1, hasPage: true);
        using var gateway = new Gateway(cluster);
        await gateway.EnableUsersAsync([.. _parts.Select(part => $"/sampan/{part}")]);
        await using var shop = new Shop(cluster);
        await shop.StartAsync();
        foreach (var id in (string[])["retried", "resolved", "refused"])
        {
            shop.Unpayable[id] = true;
            await shop.OrderAsync(id);
        }

        using var browser = gateway.OpenConsole("configuration");
        browser.Fill("User", "ann" + Keys.Tab + Gateway.Password + Keys.Enter);
        PublishAndRollBack(browser, shop);
        RollOut(browser, shop);
        SteerInstances(browser, shop);
        RunJob(browser);
        await RepeatJobAsync(browser, shop);
        await ShowLimitsAsync(browser, shop);

        browser.UseDarkTelephone();
        RepairOrders(browser, shop);
        await DecideLoansAsync(browser, shop);
    }

    private static void Edit(Browser browser, string text)
    {
        browser.Press("Edit");
        browser.Fill("Values", text);
        browser.Press("Review the changes");
    }

    private static void PublishAndRollBack(Browser browser, Shop shop)
    {
        browser.Press("New document");
        browser.Fill("Name", "shop" + Keys.Enter);
        browser.Fill("Values", """{"Payments": {"Retries": 3""");
        browser.Press("Review the changes");
        browser.ExpectView("The document, line 1");
        browser.Fill("Values", """{"Payments": {"Retries": 3}}""");
        browser.Press("Review the changes");
        browser.Fill("Note", Gateway.Markup);
        browser.Confirm("Publish", "Release 1 of shop is for all instances.");
        browser.ExpectView("used by 1 of 1 instance.");
        Assert.Equal("3", shop["Payments:Retries"]);

        Edit(browser, """{"Payments": {"Retries": 50}}""");
        browser.Expect("dialog tbody", "Payments:Retries\t3\t50");
        browser.Confirm("Publish", "Release 2 of shop");
        browser.ExpectView("The field Retries must be between 0 and 10.");
        browser.Press("Roll back");
        browser.Expect("dialog tbody", "Payments:Retries\t50\t3");
        browser.Confirm("Roll back", "Release 1 of shop is for all instances.");
        browser.Press("Release 2");
        browser.ExpectView("Payments:Retries\t3\t50");
        browser.Press("shop");
    }

    private static void RollOut(Browser browser, Shop shop)
    {
        Edit(browser, """{"Payments": {"Retries": 4}}""");
        browser.Fill("Only instances", "zone=moon");
        browser.Fill("Allow a rollout", Keys.Space);
        browser.Confirm("Publish", "Release 3 of shop is for zone=moon.");
        browser.ExpectView("used by 0 of 1 instance.");
        browser.Press("Change the rollout");
        browser.Fill("Only instances", Keys.Backspace);
        browser.Expect("dialog", "1 of 1 running instance selected");
        browser.Confirm("Change the rollout", "Release 3 of shop is for 100 %.");
        browser.Expect("main", "used by 1 of 1 instance.");
        Assert.Equal("4", shop["Payments:Retries"]);
        browser.Press("Promote");
        browser.Confirm("Promote", "Release 3 of shop is for all instances.");
        browser.Press("Configuration");
        browser.ExpectView("shop\tRelease 3");
    }

    private static void SteerInstances(Browser browser, Shop shop)
    {
        var instance = shop.Address.Authority;
        browser.Press("Services");
        browser.Press($"Disable {instance}");
        browser.Confirm("Disable", "gets no new requests");
        browser.ExpectView("disabled, ready");
        browser.Press($"Enable {instance}");
        browser.Confirm("Enable", "gets requests again");
        browser.Press($"Weight of {instance}");
        browser.Fill("Weight", "many" + Keys.Enter);
        browser.Expect("dialog", "The field weight is 'many'; it must be a whole number from 0 to");
        browser.Fill("Weight", "7");
        browser.Confirm("Set the weight", $"The weight of {instance} is 7.");
        browser.Press($"Change the weight of {instance}");
        browser.Fill("Weight", Keys.Backspace);
        browser.Confirm("Set the weight", "is removed");
        browser.Press($"Version's weight for {instance}");
        browser.Fill("Weight", "9");
        browser.Confirm("Set the weight", "is 9.");
    }

    private static void RunJob(Browser browser)
    {
        browser.Press("Jobs");
        browser.Press("Run DEFAULT.report");
        browser.Confirm("Run", "DEFAULT.report starts now.");
        browser.Press("Overview");
        browser.Press("Acknowledge jobs.shop");
        browser.Fill("What", "I repeat it");
        browser.Confirm("Acknowledge", "no reminders");
        browser.ExpectView("ann: I repeat it");
        browser.Press("End jobs.shop");
        browser.Confirm("End the alarm", "jobs.shop has ended.");

        browser.Press("Jobs");
        browser.Press("DEFAULT.report");
        browser.ExpectView("IOException: No day is given.");
        browser.Press("Run");
        browser.Fill("Data", "day=2030-01-31");
        browser.Confirm("Run", "starts now");
        browser.Expect("main", "succeeded");
        browser.Press("Pause DEFAULT.report");
        browser.Confirm("Pause", "starts no jobs");
        browser.Press("Resume DEFAULT.report");
        browser.Confirm("Resume", "starts jobs again");
    }

    private static async Task RepeatJobAsync(Browser browser, Shop shop)
    {
        await shop.ScheduleExportAsync("north");
        browser.Press("Jobs");
        browser.Expect("main", "DEFAULT.yearly");
        browser.Press("DEFAULT.export");
        browser.ExpectView("IOException: The archive is down.");
        browser.Press("Repeat DEFAULT.yearly");
        browser.Confirm("Repeat", "DEFAULT.export starts now.");
        browser.Expect("main", "succeeded");
        Assert.Equal(["north", "north"], shop.Exports);
    }

    private static async Task ShowLimitsAsync(Browser browser, Shop shop)
    {
        using var http = new HttpClient();
        Assert.Equal("accepted", await http.GetStringAsync(shop.Address));
        await using var held = await shop.Locks.CreateLock("import").AcquireAsync();
        browser.Press("Limits and locks");
        browser.ExpectView($"process {Environment.ProcessId}");
        browser.Press("orders");
        browser.ExpectView("Partitions");
    }

    private static void RepairOrders(Browser browser, Shop shop)
    {
        browser.Open("/alarms/sagas.order.pay");
        browser.ExpectView("The bank is down.");
        Assert.DoesNotContain("`sampan", browser.TextOf("main"), StringComparison.Ordinal);
        browser.Press("refused");
        browser.ExpectView("pay needs attention.");
        browser.Press("Refuse");
        browser.Fill("Reason", "the card is blocked");
        browser.Confirm("Refuse the step", "The request is stored");
        browser.Expect(".timeline", "reserve.undo");
        browser.Expect(".heading", "undone");
        browser.ExpectView("failed, by ann after");
        browser.Expect("main", "\"name\": \"refused\"");

        browser.Open("/sagas?state=failing");
        browser.Press("resolved");
        browser.Press("Resolve");
        browser.Fill("Reason", "paid by hand");
        browser.Confirm("Resolve the step", "The request is stored");
        browser.Expect(".heading", "succeeded");

        browser.Open("/sagas/order/retried");
        browser.Expect("h1", "retried");
        browser.Press("Retry");
        browser.Confirm("Retry", "The request is stored");
        shop.Unpayable.Clear();
        browser.Expect(".heading", "succeeded");
        browser.Expect(".timeline", Gateway.Markup);
    }

    private static async Task DecideLoansAsync(Browser browser, Shop shop)
    {
        foreach (var (action, verb, state) in ((string, string, string)[])
        [
            ("Send signal", "Send signal", "succeeded"), ("Refuse signal", "Refuse signal", "undone"),
            ("Undo", "Undo the saga", "undone"),
        ])
        {
            await shop.BorrowAsync(action);
            browser.Open("/sagas?name=loan&state=waiting");
            browser.Expect("h1", "Sagas");
            browser.Press(action);
            browser.Expect(".timeline", "waits for its signal");
            browser.Press(action);
            if (state is "undone")
            {
                browser.Fill("Reason", "too much");
            }

            browser.Confirm(verb, "is stored");
            browser.Expect(".heading", state);
        }

        browser.Open("/sagas?name=loan");
        browser.ExpectView("3 finished recently");
    }
}
