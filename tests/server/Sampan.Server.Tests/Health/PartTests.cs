using System.Diagnostics.Metrics;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Endpoints;
using Sampan.Server.Tests.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: what every part with groups owes to an administrator holds for each registered part.</summary>
public sealed class PartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-parts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Each_part_counts_for_a_stop_and_shows_the_loss_of_its_majority()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        var (first, member) = (cluster.Stores[0], cluster.Stores[0].Server.Member);
        var parts = member.Parts.Where(part => part.Groups.Count > 0).ToArray();
        await HealthCalls.UseAllPartsAsync(first);
        await HealthCalls.UntilAsync(first, "/features", "\"producer-expiry\",\"obstacle\":null");
        await QueueMembers.UntilAsync(() => member.Groups.All(group =>
            member.Core.Host.Groups.TryGet(group.Id, out var found) && found.Status.Configuration.Voters.Length == 3));

        await cluster.Stores[2].Server.StopAsync();
        var health = await member.Core.Cluster.Survey.ReadAsync(CancellationToken.None);
        var needing = health.FindStopObstacles(first.Options.Self.Id).DistinctBy(group => group.Plan.Part).ToArray();
        Assert.True(needing.Length >= parts.Length);
        Assert.DoesNotContain(needing, group => group.Plan.Part.StartsWith("group ", StringComparison.Ordinal));

        // The last answer of the stopped member still counts.
        await HealthCalls.UntilAsync(first, "/features", "\"producer-expiry\",\"obstacle\":null");

        await cluster.Stores[1].Server.StopAsync();
        foreach (var part in parts)
        {
            var text = new MetricsText();
            await part.WriteMetricsAsync(text, CancellationToken.None);
            var gauge = text.ToString().Split('\n').Select(line => line.Split(' ')[0])
                .Single(name => name.EndsWith("_has_leader", StringComparison.Ordinal));
            await HealthCalls.UntilAsync(first, "/metrics", $"\n{gauge} 0\n");
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_request_to_a_member_that_has_just_started_waits_for_the_others()
    {
        var options = QueueMembers.OptionsOf(2, _folder);
        await using var first = await new TestStore(options[0]).StartAsync();
        using var canceled = new CancellationTokenSource(TimeSpan.FromMilliseconds(300), first.Server.Host.Time);

        var failure = await Record.ExceptionAsync(
            () => first.Server.Host.EnsureGroupAsync(Sampan.Queue.Hosting.CatalogAccess.Id, canceled.Token));

        Assert.True(failure is OperationCanceledException or RaftException { Code: RaftErrorCode.TimedOut });
    }

    [Fact]
    public void Exported_values_keep_their_kind_and_a_histogram_becomes_counters()
    {
        var text = new MetricsText { Values = [] };
        text.Gauge("leader", "Leads.", 1);
        text.Counter("calls", "Calls.", 3);
        text.Family("sync", "Syncs.", "histogram");
        text.Buckets("sync", [0.1], [4, 1], 0.5);

        Assert.Equal(
            [
                ("leader", "Leads.", false, 1), ("calls", "Calls.", true, 3), ("sync_bucket", "Syncs.", true, 4),
                ("sync_bucket", "Syncs.", true, 5), ("sync_sum", "Syncs.", true, 0.5),
                ("sync_count", "Syncs.", true, 5),
            ],
            text.Values.Select(one => (one.Name, one.Help, one.IsCounter, one.Value)));
    }

    [Fact]
    public async Task Instruments_have_the_values_of_the_text_with_any_label()
    {
        const string Group = "a,b=\"} \\\n";
        var (seen, written) = (new List<(double, object?)>(), string.Empty);
        using var instruments = new ServerInstruments();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name is "test_lag")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, labels, _) => seen.Add((value, labels[0].Value)));
        listener.Start();

        for (var lag = 1; lag <= 2; lag++)
        {
            await instruments.UpdateAsync(text =>
            {
                text.Family("test_lag", "The lag.", "gauge");
                text.Sample("test_lag", lag, ("group", Group));
                written = text.ToString().Split('\n')[2];
                return Task.CompletedTask;
            });
            listener.RecordObservableInstruments();
        }

        Assert.Equal([(1, Group), (2, Group)], seen);
        Assert.Equal("""test_lag{group="a,b=\"} \\\n"} 2""", written);
    }
}
