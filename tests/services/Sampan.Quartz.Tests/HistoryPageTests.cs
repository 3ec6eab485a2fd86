using Sampan.JobHistories;

namespace Sampan.Quartz.Tests;

/// <summary>Tests what a bounded page of the history keeps.</summary>
public sealed class HistoryPageTests
{
    [Fact]
    public void A_frequent_job_displaces_neither_a_rare_one_nor_its_own_latest_error()
    {
        var page = HistoryPage.Empty.Add([Run("monthly", 0), Run("busy", 1, "old"), Run("busy", 2, "latest")]);
        for (var second = 3; second < 1000; second++)
        {
            page = page.Add([Run("busy", second), Run("busy", second)]);
        }

        Assert.Equal(["0", "2", .. Enumerable.Range(991, 9).Select(id => $"{id}")], page.Runs.Select(run => run.Id));
    }

    [Fact]
    public void Failures_do_not_displace_the_latest_success()
    {
        var page = HistoryPage.Empty.Add([Run("a", 0), Run("a", 1)])
            .Add(Enumerable.Range(2, 50).Select(second => Run("a", second, "e")));

        Assert.Equal("1", Assert.Single(page.Runs, run => run.HasSucceeded).Id);
    }

    [Fact]
    public void A_trigger_keeps_its_latest_error_and_its_latest_run()
    {
        var page = HistoryPage.Empty
            .Add([Run("a", 0, "e") with { Trigger = "g.rare" }, Run("a", 1) with { Trigger = "g.rare" }])
            .Add(Enumerable.Range(2, 50).Select(second => Run("a", second, second % 2 == 0 ? "e" : null)));

        Assert.Equal(["0", "1"], page.Runs.Where(run => run.Trigger is "g.rare").Select(run => run.Id));
    }

    [Fact]
    public void A_full_page_drops_old_traces_before_any_input()
    {
        var input = new RunInput(new string('d', 5_000), "{}");
        var page = HistoryPage.Empty.Add(Enumerable.Range(0, 10)
            .Select(second => Run("a", second, "e") with { Trace = new string('t', 10_000), Input = input }));

        Assert.All(page.Runs, run => Assert.Equal(input, run.Input));
        Assert.Equal("9", Assert.Single(page.Runs, run => run.Trace is not null).Id);
    }

    [Fact]
    public void The_stored_form_of_a_repeated_run_is_stable() => Assert.EndsWith(
        ""","error":"e","trace":"t","input":{"data":"{}","job":"j"},"repeatedBy":"ann"}]}""",
        HistoryPage.Empty.Add([Run("a", 1, "e") with { Trace = "t", Input = new("{}", "j"), RepeatedBy = "ann" }])
            .ToJson(),
        StringComparison.Ordinal);

    [Fact]
    public void Jobs_that_run_once_do_not_enlarge_it()
    {
        var page = HistoryPage.Empty.Add(Enumerable.Range(0, 100).Select(second => Run($"job{second}", second, "e")));

        Assert.Equal(Enumerable.Range(70, 30).Select(id => $"{id}"), page.Runs.Select(run => run.Id));
    }

    [Fact]
    public void The_stored_form_is_stable() => Assert.Equal(
        """{"format":1,"runs":[{"id":"1","group":"g","name":"a","trigger":"g.t","instance":"i","started":"""
        + """
            "1970-01-01T00:00:01+00:00","milliseconds":5,"outcome":"failed","error":"e"}]}
            """,
        HistoryPage.Empty.Add([Run("a", 1, "e")]).ToJson());

    private static JobRun Run(string job, int second, string? error = null) => new()
    {
        Id = $"{second}",
        Group = "g",
        Name = job,
        Trigger = "g.t",
        Instance = "i",
        Started = DateTimeOffset.FromUnixTimeSeconds(second),
        Milliseconds = 5,
        Outcome = error is null ? "succeeded" : "failed",
        Error = error,
    };
}
