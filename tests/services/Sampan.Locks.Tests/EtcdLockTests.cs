using Medallion.Threading;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Locks.Tests;

/// <summary>Purpose: one process holds a lock, and the next holder has a larger token.</summary>
[Trait("Level", "Slow")]
public sealed class EtcdLockTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan, "etcdctl")]
    [OnServer(ServerKind.Etcd, "etcdctl")]
    public async Task Programs_and_etcdctl_exclude_each_other(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var endpoint = cluster.Addresses[0];
        await using var program = new LockProgram(endpoint.ToString());
        var handle = await program.Locks.AcquireLockAsync("import");
        var waiting = Etcdctl.RunAsync(endpoint.ToString(), "lock /sampan/locks/import echo hi");
        await Task.WhenAny(program.UntilAsync("import", keys: 2), waiting);
        Assert.False(waiting.IsCompleted, "etcdctl has ended, although the lock is taken");
        await handle.DisposeAsync();
        Assert.Equal("exit 0\nhi\n", await waiting);

        using var held = await HeldLock.TakeAsync(endpoint, "/sampan/locks/import");
        using var measurements = new Measurements();
        Assert.Null(await program.Locks.TryAcquireLockAsync("import"));
        Assert.Equal(1, measurements.Read("sampan.lock.wait.duration", false));
        var acquiring = program.Locks.AcquireLockAsync("import").AsTask();
        await held.Process.WhileRunningAsync(program.UntilAsync("import", keys: 2));
        Assert.False(acquiring.IsCompleted);
        await held.ReleaseAsync();
        await (await acquiring).DisposeAsync();
        Assert.Equal(1, measurements.Read("sampan.lock.wait.duration", true));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Two_providers_with_one_session_exclude_each_other(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var program = new LockProgram(cluster.Addresses[0].ToString());
        var other = new EtcdLockProvider(program.Connection, program.Session);
        await using (await program.Locks.AcquireLockAsync("providers"))
        {
            Assert.Null(await other.TryAcquireLockAsync("providers"));
        }

        await using var handle = await other.TryAcquireLockAsync("providers");
        Assert.NotNull(handle);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Each_holder_is_alone_and_has_a_larger_token(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var one = new LockProgram(cluster.Addresses[0].ToString());
        await using var two = new LockProgram(cluster.Addresses[0].ToString());
        var tokens = new List<long>();
        var holders = 0;
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => HoldAsync(i % 2 == 0 ? one : two)));
        Assert.Equal(20, tokens.Count);
        Assert.Equal(tokens.Distinct().Order(), tokens);

        async Task HoldAsync(LockProgram program)
        {
            await using var handle = await program.Locks.AcquireLockAsync("tokens");
            Assert.Equal(1, Interlocked.Increment(ref holders));
            tokens.Add(handle.GetFencingToken());
            await program.Connection.ReadAsync(EtcdRange.Key("tokens"), default);
            Interlocked.Decrement(ref holders);
        }
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_holder_that_was_cut_off_stops_before_the_next_one_starts(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        await using var former = new LockProgram(link.Address);
        await using var next = new LockProgram(cluster.Addresses[0].ToString());
        var handle = await former.Locks.AcquireLockAsync("cut");
        var lease = (await former.Session.GetAsync(default)).LeaseId;
        var acquiring = next.Locks.AcquireLockAsync("cut").AsTask();
        await next.UntilAsync("cut", keys: 2);

        link.Cut();
        Assert.False(handle.HandleLostToken.IsCancellationRequested);
        await former.Time.ElapseAsync(LockProgram.Ttl - TimeSpan.FromSeconds(1));
        Assert.True(handle.HandleLostToken.IsCancellationRequested);
        Assert.False(acquiring.IsCompleted);

        // The cluster ends the lease by its own clock.
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = lease });
        await using var second = await acquiring;
        Assert.True(second.GetFencingToken() > handle.GetFencingToken());
        Assert.True(handle.HandleLostToken.IsCancellationRequested);
        await handle.DisposeAsync();
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_holder_that_asks_after_the_loss_gets_a_canceled_token(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var program = new LockProgram(cluster.Addresses[0].ToString());
        var handle = await program.Locks.AcquireLockAsync("late");
        await (await program.Session.GetAsync(default)).DisposeAsync();
        for (var i = 0; i < 100; i++)
        {
            Assert.True(handle.HandleLostToken.IsCancellationRequested);
            await Task.Yield();
        }

        await handle.DisposeAsync();
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_waiting_process_whose_lease_has_ended_begins_again(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var holder = new LockProgram(cluster.Addresses[0].ToString());
        await using var program = new LockProgram(cluster.Addresses[0].ToString());
        var handle = await holder.Locks.AcquireLockAsync("again");
        var acquiring = program.Locks.AcquireLockAsync("again").AsTask();
        await holder.UntilAsync("again", keys: 2);
        var lease = (await program.Session.GetAsync(default)).LeaseId;
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = lease });
        await holder.UntilAsync("again", keys: 1);

        await handle.DisposeAsync();
        await using var acquired = await acquiring;
        Assert.NotEqual(lease, (await program.Session.GetAsync(default)).LeaseId);
        Assert.False(acquired.HandleLostToken.IsCancellationRequested);
        await holder.UntilAsync("again", keys: 1);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_holder_whose_key_was_deleted_is_notified(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var program = new LockProgram(cluster.Addresses[0].ToString());
        var handle = await program.Locks.AcquireLockAsync("deleted");
        var lost = new TaskCompletionSource();
        await using var registration = handle.HandleLostToken.Register(lost.SetResult);
        var keys = await program.Connection.ReadAsync(EtcdRange.Prefix("/sampan/locks/deleted/"), default);
        await cluster.DeleteAsync(Assert.Single(keys.All).Key);
        await lost.Task;
        await handle.DisposeAsync();
        Assert.Throws<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_creation_that_takes_effect_late_does_not_block_the_lock(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        await using var program = new LockProgram(link.Address);
        await using var observer = new LockProgram(cluster.Addresses[0].ToString());
        var session = await program.Session.GetAsync(default);
        link.Silence();
        var acquiring = program.Locks.AcquireLockAsync("late").AsTask();
        await observer.UntilAsync("late", keys: 1);
        link.Break();
        var handle = await acquiring;
        var key = Assert.Single((await observer.Connection.ReadAsync(
            EtcdRange.Prefix("/sampan/locks/late/"), default)).All).Key;
        await handle.DisposeAsync();
        await observer.UntilAsync("late", keys: 0);

        // What a member does that executes the first attempt only now.
        await observer.Connection.WriteAsync(
            new EtcdTransaction().Put(key, "late", revision: 0, session.LeaseId), default);
        await program.Time.ElapseAsync(Locking.LockKey.LateRequest);
        await observer.UntilAsync("late", keys: 0);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_attempt_that_ends_leaves_no_key(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var program = new LockProgram(cluster.Addresses[0].ToString());
        var handle = await program.Locks.AcquireLockAsync("ends");
        Assert.Null(await program.Locks.TryAcquireLockAsync("ends"));
        Assert.Single((await program.Connection.ReadAsync(EtcdRange.Prefix("/sampan/locks/ends/"), default)).All);
        var error = await Assert.ThrowsAsync<TimeoutException>(
            () => program.Locks.AcquireLockAsync("ends", TimeSpan.Zero).AsTask());
        Assert.Contains("\"ends\" was not free within 00:00:00", error.Message, StringComparison.Ordinal);

        var limited = program.Locks.TryAcquireLockAsync("ends", TimeSpan.FromMinutes(1)).AsTask();
        await program.UntilAsync("ends", keys: 2);
        Assert.False(limited.IsCompleted);
        await program.Time.ElapseAsync(TimeSpan.FromMinutes(1));
        Assert.Null(await limited);

        using var stop = new CancellationTokenSource();
        var acquiring = program.Locks.AcquireLockAsync("ends", cancellationToken: stop.Token).AsTask();
        await program.UntilAsync("ends", keys: 2);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);
        await program.UntilAsync("ends", keys: 1);
        await handle.DisposeAsync();
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Synchronous_methods_and_any_name_work(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var program = new LockProgram(cluster.Addresses[0].ToString());
        string[] names = ["names", "names/a", "names%2Fa", new string('ä', 300), new string('ä', 301)];
        var handles = names.Select(name => program.Locks.TryAcquireLock(name)).ToList();
        Assert.DoesNotContain(null, handles);
        Assert.All(names, name => Assert.Null(program.Locks.TryAcquireLock(name)));
        handles.ForEach(handle => handle?.Dispose());
        program.Locks.AcquireLock("names").Dispose();
        await program.UntilAsync("names", keys: 0);
    }

    [Fact]
    public async Task Wrong_calls_name_the_argument()
    {
        await using var program = new LockProgram("http://127.0.0.1:1");
        Assert.Equal("name", Assert.Throws<ArgumentException>(() => program.Locks.CreateLock(string.Empty)).ParamName);
        var error = Assert.Throws<ArgumentOutOfRangeException>(
            () => program.Locks.TryAcquireLock("a", TimeSpan.FromSeconds(-5)));
        Assert.Contains("from 0 to 24 days", error.Message);
    }
}
