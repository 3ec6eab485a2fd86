using static Sampan.Earlier.DefaultSchedulerRules;

namespace Sampan.Quartz.Tests;

/// <summary>Enumerates the facts that decide where a default scheduler is stored.</summary>
public sealed class DefaultSchedulerRulesTests
{
    // The columns are the uses of the earlier name: Denied, None, Jobs, Running and Chosen. O is the own name, E the
    // earlier one, S the refusal to share, and B the refusal of both names.
    [Theory]
    [InlineData("Denied", "OEEEE", "OSSSE")]
    [InlineData("None", "OOEEE", "OOSSE")]
    [InlineData("Jobs", "OOOBE", "OOOBE")]
    [InlineData("Running", "OOOBE", "OOOBE")]
    [InlineData("Chosen", "OOOBE", "OOOBE")]
    public void Each_combination_has_its_result(string own, string alone, string withAnotherService)
    {
        Assert.Equal(alone, Row(hasOther: false));
        Assert.Equal(withAnotherService, Row(hasOther: true));

        string Row(bool hasOther) => string.Concat(
            Enum.GetValues<Use>().Select(earlier => "OESB"[(int)Choose(Enum.Parse<Use>(own), earlier, hasOther)]));
    }

    // The columns are the uses of the own name. U refuses a scheduler that is not started, and R a renamed one.
    [Theory]
    [InlineData(true, false, "OOOOO")]
    [InlineData(false, false, "OUOOO")]
    [InlineData(true, true, "OROOO")]
    [InlineData(false, true, "OROOO")]
    public void Only_a_new_schedule_is_refused(bool isStartedByHost, bool hasFormer, string expected) => Assert.Equal(
        expected,
        string.Concat(Enum.GetValues<Use>().Select(own => "OESBUR"[(int)Confirm(own, isStartedByHost, hasFormer)])));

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
