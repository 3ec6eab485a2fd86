using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Testing;

namespace Sampan.Server.Tests.Stores;

/// <summary>Purpose: every failure of a job is reported.</summary>
public sealed class StoreJobsTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly StoreEvents _events;
    private readonly StoreJobs _jobs;
    private readonly Channel<int> _runs = Channel.CreateUnbounded<int>();

    public StoreJobsTests()
    {
        var none = new Dictionary<string, string>(StringComparer.Ordinal);
        var options = ServerOptions.From(Settings.Gather(none, none, filePath: null));
        var host = new MemberCore(
            options, new StoreEnvironment { Time = _time }, new(), NullLoggerFactory.Instance).Host;
        _events = host.Events;
        _jobs = host.Jobs;
    }

    public ValueTask DisposeAsync() => _jobs.DisposeAsync();

    [Fact]
    public async Task A_job_whose_request_failed_is_repeated_after_a_while()
    {
        var attempts = 0;
        var job = _jobs.Start(new StoreJob("test", _ => ++attempts < 3
            ? Task.FromException(new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "none"))
            : Task.CompletedTask));
        Assert.Equal(1, attempts);
        await MoveTimeUntilAsync(job);
        Assert.Equal(3, attempts);
        Assert.True(_time.GetTimestamp() >= 2 * TimeSpan.TicksPerSecond);
        await _jobs.DisposeAsync();
    }

    [Fact]
    public async Task A_job_that_fails_otherwise_stops_the_store()
    {
        _ = _jobs.Start(new StoreJob("count", _ => Task.FromException(new InvalidOperationException("a bug"))));
        Assert.Contains("\"count\" failed: a bug", await _events.Failure, StringComparison.Ordinal);
        await _jobs.DisposeAsync();
    }

    [Fact]
    public async Task A_job_whose_trigger_fails_stops_the_store()
    {
        await _jobs.Start(new StoreJob("count", _ => Task.CompletedTask)
        {
            Interval = () => throw new InvalidOperationException("a bug"),
        });

        Assert.True(_events.Failure.IsCompleted);
        Assert.EndsWith("a bug", await _events.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_survives_an_interval_that_is_too_long_for_a_timer()
    {
        var job = _jobs.Start(StoreJob.Every(TimeSpan.MaxValue, "test", _ => Task.CompletedTask));

        Assert.False(job.IsCompleted);
        Assert.False(_events.Failure.IsCompleted);
    }

    [Fact]
    public async Task A_periodic_job_runs_at_once_and_after_each_interval()
    {
        var count = 0;
        _ = _jobs.Start(StoreJob.Every(
            TimeSpan.FromSeconds(10), "test", stopping => _runs.Writer.WriteAsync(++count, stopping).AsTask()));
        Assert.Equal(1, await _runs.Reader.ReadAsync());
        _time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal(1, count);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, await _runs.Reader.ReadAsync());
        await _jobs.DisposeAsync();
    }

    [Fact]
    public async Task A_change_during_a_step_triggers_the_next_one()
    {
        var (changes, count) = (new ChangeSignal(), 0);
        _ = _jobs.Start(new StoreJob("test", StepAsync) { NextChange = () => changes.Next });

        Assert.Equal(1, await _runs.Reader.ReadAsync());
        Assert.Equal(2, await _runs.Reader.ReadAsync());

        Task StepAsync(CancellationToken stopping)
        {
            if (++count == 1)
            {
                changes.Raise();
            }

            return _runs.Writer.WriteAsync(count, stopping).AsTask();
        }
    }

    [Fact]
    public async Task Work_runs_once_for_each_key_and_the_stop_waits_for_it()
    {
        var (released, begun) = (new TaskCompletionSource(), new List<int>());
        Array.ForEach([1, 2, 1], Begin);

        var stop = _jobs.DisposeAsync().AsTask();
        Begin(3);

        Assert.Equal([1, 2], begun);
        Assert.False(stop.IsCompleted);
        released.SetResult();
        await stop;

        void Begin(int key) => _jobs.Begin("test", (UInt128)key, _ =>
        {
            begun.Add(key);
            return released.Task;
        });
    }

    private async Task MoveTimeUntilAsync(Task ended)
    {
        while (!ended.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }
    }
}
