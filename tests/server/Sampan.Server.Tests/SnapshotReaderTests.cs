using Google.Protobuf;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>Purpose: a client that stops reading a snapshot gets an error, over a real connection.</summary>
[Trait("Level", "Slow")]
public sealed class SnapshotReaderTests : IDisposable
{
    private static readonly Method<SnapshotRequest, SnapshotResponse> _snapshot = new(
        MethodType.ServerStreaming,
        "etcdserverpb.Maintenance",
        "Snapshot",
        Marshallers.Create(request => request.ToByteArray(), SnapshotRequest.Parser.ParseFrom),
        Marshallers.Create(response => response.ToByteArray(), SnapshotResponse.Parser.ParseFrom));

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-reader-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_client_that_stops_reading_gets_what_was_sent_and_the_reason()
    {
        var time = new HeldMinutes();
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0], time: time).StartAsync();
        for (var i = 0; i < 10; i++)
        {
            await store.PutAsync($"key{i}", new string('x', 1_000_000));
        }

        using var call = store.Channel.CreateCallInvoker().AsyncServerStreamingCall(
            _snapshot, host: null, default, new SnapshotRequest());
        Assert.True(await call.ResponseStream.MoveNext(CancellationToken.None));
        time.Pass();
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
            {
            }
        });
        Assert.Equal(StatusCode.DeadlineExceeded, failure.StatusCode);
        Assert.Contains("has read nothing of the snapshot", failure.Status.Detail, StringComparison.Ordinal);
    }

    /// <summary>The real clock. Timers of a minute fire when the test says so.</summary>
    private sealed class HeldMinutes : TimeProvider
    {
        // Guards the timers.
        private readonly Lock _gate = new();
        private readonly List<HeldTimer> _timers = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != TimeSpan.FromMinutes(1))
            {
                return System.CreateTimer(callback, state, dueTime, period);
            }

            var timer = new HeldTimer(this, () => callback(state));
            lock (_gate)
            {
                _timers.Add(timer);
            }

            return timer;
        }

        public void Pass()
        {
            HeldTimer[] due;
            lock (_gate)
            {
                due = [.. _timers];
            }

            Array.ForEach(due, timer => timer.Fire());
        }

        private sealed class HeldTimer(HeldMinutes owner, Action fire) : ITimer
        {
            public void Fire() => fire();

            public bool Change(TimeSpan dueTime, TimeSpan period) => true;

            public void Dispose()
            {
                lock (owner._gate)
                {
                    owner._timers.Remove(this);
                }
            }

            public ValueTask DisposeAsync()
            {
                Dispose();
                return ValueTask.CompletedTask;
            }
        }
    }
}
