using static Sampan.Earlier.DefaultSchedulerRules;

namespace Sampan.Quartz.Tests;

/// <summary>Enumerates the facts that decide where a default scheduler is stored.</summary>
public sealed class DefaultSchedulerRulesTests
{
    // The columns are the uses of the earlier name: Denied, Hidden, None, Jobs, Running and Chosen. O is the own name,
    // E the earlier one, S the refusal to share, B the refusal of both names, and H the refusal to leave hidden jobs.
    [Theory]
    [InlineData("Denied", "OHEEEE", "OHSSSE")]
    [InlineData("None", "OHOEEE", "OHOSSE")]
    [InlineData("Jobs", "OOOOBE", "OOOOBE")]
    [InlineData("Running", "OOOOBE", "OOOOBE")]
    [InlineData("Chosen", "OOOOBE", "OOOOBE")]
    public void Each_combination_has_its_result(string own, string alone, string withAnotherService)
    {
        Assert.Equal(alone, Row(hasOther: false));
        Assert.Equal(withAnotherService, Row(hasOther: true));

        string Row(bool hasOther) => string.Concat(
            Enum.GetValues<Use>().Select(earlier => "OESBH"[(int)Choose(Enum.Parse<Use>(own), earlier, hasOther)]));
    }

    // The columns are the uses of the own name. R refuses a renamed scheduler.
    [Theory]
    [InlineData(false, "OOOOOO")]
    [InlineData(true, "OOROOO")]
    public void Only_a_new_schedule_is_refused(bool hasFormer, string expected) => Assert.Equal(
        expected, string.Concat(Enum.GetValues<Use>().Select(own => "OESBHR"[(int)Confirm(own, hasFormer)])));

    [Theory]
    [InlineData(false, false, "")]
    [InlineData(false, true, "None")]
    [InlineData(true, false, "")]
    [InlineData(true, true, "")]
    public void Only_a_new_schedule_awaits_its_start(bool isStartedByHost, bool isEarlierUsed, string uses) =>
        Assert.Equal(
            uses, string.Concat(Enum.GetValues<Use>().Where(own => AwaitsStart(own, isStartedByHost, isEarlierUsed))));

    [Theory]
    [InlineData(false, false, "OO")]
    [InlineData(false, true, "OO")]
    [InlineData(true, false, "EE")]
    [InlineData(true, true, "OB")]
    public void A_stated_name_follows_the_choice_of_its_service(bool isEarlierChosen, bool isUsed, string expected)
    {
        Assert.Equal(expected, $"{Result(isThatService: false)}{Result(isThatService: true)}");

        char Result(bool isThatService) => "OESB"[(int)ChooseStated(isEarlierChosen, isUsed, isThatService)];
    }
}
