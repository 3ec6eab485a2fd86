using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: metrics and traces show what callers see, without further settings.</summary>
[Trait("Level", "Slow")]
public sealed class TelemetryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-telemetry-").FullName;

    [Fact]
    public async Task Requests_are_counted_and_traced()
    {
        var measured = new ConcurrentDictionary<string, double>();
        using var meters = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name == "Sampan")
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        meters.SetMeasurementEventCallback<long>((one, value, tags, _) => Add(one, value, tags));
        meters.SetMeasurementEventCallback<int>((one, value, tags, _) => Add(one, value, tags));
        meters.SetMeasurementEventCallback<double>((one, _, tags, _) => Add(one, 1, tags));
        meters.Start();
        var spans = new ConcurrentQueue<string>();
        using var activities = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Sampan",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => spans.Enqueue(
                $"{span.OperationName} {span.GetTagItem("sampan.group")} {span.GetTagItem("sampan.outcome")}"),
        };
        ActivitySource.AddActivityListener(activities);

        await using var store = await SampanStore.StartAsync(
            new SampanOptions
            {
                DataPath = _folder,
                ElectionTimeout = TimeSpan.FromMilliseconds(200),
                RequestTimeout = TimeSpan.FromMinutes(1),
            },
            groups => groups.AddGroup<Counter>(7).Command<Counter.Add>("add"));
        await store.Group<Counter>().ProposeAsync(new Counter.Add(1));
        await store.Group<Counter>().ReadAsync(state => state.Sum);
        await store.Group<Counter>().Raft.TakeSnapshotAsync(CancellationToken.None);
        meters.RecordObservableInstruments();

        Assert.Contains("propose 7 applied", spans);
        Assert.Contains("read 7 applied", spans);
        Assert.True(measured["sampan.proposals applied"] >= 1);
        Assert.True(measured["sampan.reads applied"] >= 1);
        Assert.True(measured["sampan.proposal.duration"] >= 1);
        Assert.True(measured["sampan.log.sync.duration"] >= 1);
        Assert.True(measured["sampan.groups leader"] >= 1);
        Assert.Contains("sampan.group.lag 7", measured.Keys);
        Assert.Contains("sampan.leader.changes", measured.Keys);
        Assert.Contains("sampan.peers connected", measured.Keys);
        Assert.Contains("sampan.messages.dropped", measured.Keys);
        Assert.All(
            ["queued", "committed", "applied"],
            stage => Assert.True(measured[$"sampan.proposal.stage.duration {stage}"] >= 1));
        Assert.All(
            ["requests", "log", "apply", "peer"],
            queue => Assert.Contains($"sampan.queue.utilization {queue}", measured.Keys));
        Assert.True(measured["sampan.log.size"] > 0);
        Assert.True(measured["sampan.snapshots taken"] >= 1);

        void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var name = tags.Length == 0 ? instrument.Name : $"{instrument.Name} {tags[0].Value}";
            measured.AddOrUpdate(name, value, (_, sum) => sum + value);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
