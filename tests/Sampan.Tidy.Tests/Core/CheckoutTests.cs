using Sampan.Tidy.Tests.Rules;

namespace Sampan.Tidy.Tests.Core;

public sealed class CheckoutTests
{
    private static readonly IReadOnlyList<Finding> _findings = TidyRun.Over(Checkout.Files, AllRules.Create());

    private static readonly Exceptions _exceptions = new(Checkout.ReadLines("eng/style/allow.txt"));

    /// <summary>One case per rule, so that a failure names the rule.</summary>
    public static TheoryData<string> RuleIds() => new(AllRules.Create().Select(rule => rule.Id));

    /// <summary>The repository follows each rule, except for the listed exceptions.</summary>
    [Theory]
    [MemberData(nameof(RuleIds))]
    public void Rule_holds_everywhere(string rule) => FindingAssert.None(_exceptions.Judge(rule, _findings));

    /// <summary>A rule that does not exist never needs its exceptions.</summary>
    [Fact]
    public void Exceptions_name_rules_that_exist() =>
        Assert.Empty(_exceptions.Rules().Except(AllRules.Create().Select(rule => rule.Id), StringComparer.Ordinal));

    /// <summary>A walk without files would pass every test.</summary>
    [Fact]
    public void Walk_sees_the_repository()
    {
        Assert.Contains("Sampan.slnx", Checkout.Paths, StringComparer.Ordinal);
        Assert.Contains(
            Checkout.Files,
            file => file.Path == "src/engine/Sampan.Base/Prng.cs" && file.Project?.Kind == ProjectKind.Pure);
        Assert.Contains(
            Checkout.Files,
            file => file.ProjectName == "Sampan.Simulation.Workloads" && file.Project?.Kind == ProjectKind.Worker);
        Assert.DoesNotContain(Checkout.Paths, path => path.Contains("/obj/", StringComparison.Ordinal));
    }
}
