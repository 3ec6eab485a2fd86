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
}
