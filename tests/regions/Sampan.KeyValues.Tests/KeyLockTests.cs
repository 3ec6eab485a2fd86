using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing;

namespace Sampan.KeyValues.Tests;

public sealed class KeyLockTests
{
    private static readonly TimeSpan _lease = TimeSpan.FromSeconds(9);

    private readonly TestRegions _regions = new();
    private readonly ManualTime _time = new();
    private readonly KeyValueStore _store;

    public KeyLockTests() => _store = new KeyValueStore(_regions, TimeSpan.FromSeconds(5), _time);

    [Fact]
    public async Task Released_lock_goes_to_the_next_caller_with_a_larger_token()
    {
        // With the context of the test, renewals would run on other threads, and the time would not wait for them.
        SynchronizationContext.SetSynchronizationContext(null);
        var first = await _store.LockAsync("import", _lease);
        var waiting = _store.LockAsync("import", _lease);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.False(waiting.IsCompleted);
        Assert.False(first.Lost.IsCancellationRequested);

        await first.DisposeAsync();
        await _time.AdvanceUntilAsync(waiting, TimeSpan.FromSeconds(1));
        await using var second = await waiting;
        Assert.True(second.FencingToken > first.FencingToken);
    }

    /// <summary>The holder knows that it lost the lock before another caller has it.</summary>
    [Fact]
    public async Task Holder_that_cannot_renew_loses_the_lock_before_another_caller_gets_it()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var holderTime = new ManualTime();
        var first = await new KeyValueStore(_regions, TimeSpan.FromSeconds(5), holderTime).LockAsync("import", _lease);
        var waiting = _store.LockAsync("import", _lease);
        _time.Advance(_lease);
        Assert.False(waiting.IsCompleted);

        // The holder was paused, and its clock goes on.
        await _time.AdvanceUntilAsync(waiting, TimeSpan.FromSeconds(1));
        await using var second = await waiting;
        Assert.False(first.Lost.IsCancellationRequested);
        holderTime.Advance(_lease);
        Assert.True(first.Lost.IsCancellationRequested);
        await first.DisposeAsync();
        Assert.False(second.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Trying_caller_gets_its_answer_at_once()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var holderTime = new ManualTime();
        Assert.NotNull(await new KeyValueStore(_regions, _lease, holderTime).TryLockAsync("import", _lease));
        _regions.TimeTicks = 3 * TimeSpan.TicksPerSecond;
        holderTime.Advance(_lease / 3);

        // The holder crashes after this renewal.
        foreach (var (seconds, isFree) in new[] { (3, false), (22, false), (23, true) })
        {
            _regions.TimeTicks = seconds * TimeSpan.TicksPerSecond;
            await _store.PutAsync("other", "advances the time");
            var trying = _store.TryLockAsync("import", _lease);
            Assert.True(trying.IsCompleted);
            Assert.Equal(isFree, await trying is not null);
        }
    }

    [Fact]
    public async Task At_a_lock_without_expiry_a_trying_caller_gives_way_to_a_working_holder_only()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var value = $"{(long)_lease.TotalMilliseconds} {Guid.Empty:N}";
        await _store.PutAsync("import", value);
        var refused = _store.TryLockAsync("import", _lease);
        await _store.PutAsync("import", value);
        await _time.AdvanceUntilAsync(refused, TimeSpan.FromMilliseconds(100));
        Assert.Null(await refused);

        // The holder does not renew the lock again.
        var taken = _store.TryLockAsync("import", _lease);
        await _time.AdvanceUntilAsync(taken, TimeSpan.FromSeconds(1));
        await using var held = await taken;
        Assert.NotNull(held);
    }

    [Fact]
    public async Task Callers_of_one_client_get_the_lock_in_the_order_of_their_calls()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        using var cancellation = new CancellationTokenSource();
        var held = await _store.LockAsync("import", _lease);
        var canceled = _store.LockAsync("import", _lease, cancellation.Token);
        var waiting = Enumerable.Range(0, 7).Select(_ => _store.LockAsync("import", _lease)).ToList();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);

        for (var i = 0; i < 20; i++)
        {
            // The holder asks again at once. The time stands still, so the release itself must wake the next caller.
            await held.DisposeAsync();
            waiting.Add(_store.LockAsync("import", _lease));
            Assert.Same(waiting[0], await Task.WhenAny(waiting));
            held = await waiting[0];
            waiting.RemoveAt(0);
        }
    }

    [Fact]
    public async Task Client_that_has_had_the_lock_for_a_second_lets_another_client_take_it()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var held = await _store.LockAsync("import", _lease);
        var other = new KeyValueStore(_regions, TimeSpan.FromSeconds(5), _time).LockAsync("import", _lease);
        for (var i = 0; i < 3; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(250));
            await held.DisposeAsync();
            held = await _store.LockAsync("import", _lease);
        }

        _time.Advance(TimeSpan.FromMilliseconds(250));
        await held.DisposeAsync();
        var again = _store.LockAsync("import", _lease);
        _time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.Equal((true, false), (other.IsCompleted, again.IsCompleted));
        await (await other).DisposeAsync();
        await _time.AdvanceUntilAsync(again, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task All_waiting_callers_fail_together_if_the_key_is_unavailable()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        _regions.Prepare(0, 1, Base.KeyRange.All);
        var waiting = Enumerable.Range(0, 5).Select(_ => _store.LockAsync("import", _lease)).ToArray();

        _time.Advance(TimeSpan.FromSeconds(6));

        foreach (var caller in waiting)
        {
            Assert.Equal(RaftErrorCode.TimedOut, (await Assert.ThrowsAsync<RaftException>(() => caller)).Code);
        }
    }

    [Fact]
    public async Task Key_with_other_data_is_no_lock()
    {
        await _store.PutAsync("import", "1000 apples");
        var refused = await Assert.ThrowsAsync<CommandException>(() => _store.LockAsync("import"));
        Assert.Contains("\"import\"", refused.Message, StringComparison.Ordinal);
        Assert.Contains("not a lock", refused.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _store.LockAsync("lock", TimeSpan.Zero));
    }
}
