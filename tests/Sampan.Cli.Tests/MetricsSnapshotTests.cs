using Sampan.Cli.Telemetry;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: metrics are exported with the names, labels and values that Prometheus reads.</summary>
public sealed class MetricsSnapshotTests
{
    [Fact]
    public void Gauges_and_counters_stay_and_histograms_become_counters()
    {
        var families = MetricsSnapshot.Parse(
            """
            # HELP leader Whether this member leads.
            # TYPE leader gauge
            leader 1
            # HELP calls Calls that ended.
            # TYPE calls counter
            calls{code="OK",method="Put"} 3
            calls{code="OK",method="Range"} 1.5E+20
            # HELP sync Duration of syncs.
            # TYPE sync histogram
            sync_bucket{le="+Inf"} 2
            sync_sum 0.25
            sync_count 2

            """).Families;
        Assert.Equal(
            [
                "gauge leader (Whether this member leads.): 1",
                "counter calls (Calls that ended.): 3 code=OK method=Put, 1.5E+20 code=OK method=Range",
                "counter sync_sum (Duration of syncs.): 0.25",
                "counter sync_count (Duration of syncs.): 2",
            ],
            families.Values.Select(Describe));
    }

    private static string Describe(MetricFamily family) =>
        $"{(family.IsCounter ? "counter" : "gauge")} {family.Name} ({family.Help}): "
        + string.Join(", ", family.Samples.Select(sample => string.Join(
            ' ', sample.Tags.ToArray().Select(tag => $"{tag.Key}={tag.Value}").Prepend($"{sample.Value}"))));

    [Fact]
    public void A_label_can_contain_any_character()
    {
        var sample = Assert.Single(MetricsSnapshot.Parse("""lag{group="a,b=\"} \\\n",topic=""} 3""").Of("lag"));
        Assert.Equal(["group:a,b=\"} \\\n", "topic:"], sample.Tags.ToArray().Select(tag => $"{tag.Key}:{tag.Value}"));
    }
}
