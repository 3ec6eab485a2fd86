using System.Text.Json;
using Sampan.Kubernetes.Members;

namespace Sampan.Kubernetes.Tests.Chart;

public sealed class RolloutPlanTests
{
    // One letter for each pod: R is ready, U runs but is unready, D is down. Lower case has an earlier template.
    [Theory]
    [InlineData("RRR", null, null)]
    [InlineData("rrr", "2", "2")]
    [InlineData("rrR", "1", "1")]
    [InlineData("drr", "0", "0")]
    [InlineData("urr", "0", "0")]
    [InlineData("Drr", null, null)]
    [InlineData("rrU", null, null)]
    [InlineData("duD", null, null)]
    [InlineData("drU", null, null)]
    [InlineData("uur", null, null)]
    [InlineData("dur", null, "0")]
    [InlineData("udd", null, "2")]
    [InlineData("duU", null, "0")]
    [InlineData("uuU", null, "1")]
    [InlineData("r", "0", "0")]
    public void A_broken_member_comes_first_and_no_working_one_stops_beside_it(string pods, string? now, string? later)
    {
        MemberPod[] all =
        [
            .. pods.Select((one, at) => new MemberPod(
                $"{at}", "uid", char.IsLower(one), IsStarted: one is not ('d' or 'D'), IsReady: one is 'r' or 'R')),
        ];

        Assert.Equal(now, RolloutPlan.Choose(all, hasLasted: false)?.Name);
        Assert.Equal(later, RolloutPlan.Choose(all, hasLasted: true)?.Name);
    }

    [Theory]
    [InlineData("a", "b", "")]
    [InlineData("c", "b", "certificate_unusable")]
    [InlineData("a", "c", "receivers_unusable")]
    public void Only_another_secret_excuses_unusable_files(string tls, string alarms, string cured)
    {
        var pod = JsonElement.Parse($$"""{"metadata": {"uid": "1"}, {{Spec("a", "b")}} }""");
        var set = JsonElement.Parse($$"""{"spec": {"template": { {{Spec(tls, alarms)}} } } }""");

        Assert.Equal(cured, string.Concat(MemberPod.Of("sampan-0", pod, set).Cured));

        static string Spec(string tls, string alarms) => $$"""
            "spec": {"volumes": [{"name": "tls", "secret": {"secretName": "{{tls}}"} },
                {"name": "alarms", "secret": {"secretName": "{{alarms}}"} }]}
            """;
    }
}
