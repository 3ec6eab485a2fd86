using Sampan.TestClusters;

namespace Sampan.ServiceFaults.Tests;

/// <summary>
/// Purpose: processes that use all packages for services behave as the manual says when a cluster of processes fails,
/// and when they fail themselves.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class ServiceFaultTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-service-faults-").FullName;
    private readonly MemberCluster _cluster = new();
    private readonly List<InstanceProcess> _instances = [];
    private TimeSpan _sessionTtl = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task A_new_leader_of_the_cluster_changes_nothing()
    {
        // On a busy machine, a short session expires without any fault.
        _sessionTtl = TimeSpan.FromSeconds(30);
        var (first, second, _) = await StartTwoAsync();
        _cluster.Members[await _cluster.LeaderAsync()].Kill();
        await _cluster.LeaderAsync();

        await SetGreetingAsync("after");
        await Task.WhenAll(first.UntilAsync("greeting", "after"), second.UntilAsync("greeting", "after"));
        Assert.True(await first.HasPermitAsync());
        await JobsContinueAsync();

        // The leader service went on, and no instance left the registry.
        Assert.Empty(first.All("stops"));
        Assert.Empty(second.All("leads"));
        Assert.Equal("instances 2", first.All("instances").Last());
    }

    [Fact]
    public async Task Without_a_quorum_work_for_one_instance_stops_and_the_rest_goes_on()
    {
        var (first, second, token) = await StartTwoAsync();
        _cluster.Members[0].Kill();
        _cluster.Members[1].Kill();
        await first.UntilAsync("stops", token);
        Assert.True(await first.HasPermitAsync());
        Assert.Equal("instances 2", second.All("instances").Last());

        // A new process uses the configuration of the one before it.
        second.Kill();
        var third = Start("second");
        await third.UntilAsync("greeting", "before");

        _cluster.Members[0].Start();
        _cluster.Members[1].Start();
        var next = await Task.WhenAny(first.NextNumberAsync("leads"), third.NextNumberAsync("leads"));
        Assert.True(await next > token);
        await JobsContinueAsync();
    }

    [Fact]
    public async Task Another_instance_replaces_one_that_is_paused_or_killed()
    {
        var (first, second, token) = await StartTwoAsync();
        first.Pause();
        await second.UntilAsync("instances", 1);
        var next = await second.NextNumberAsync("leads");
        Assert.True(next > token);

        first.Resume();
        await first.UntilAsync("stops", token);
        await second.UntilAsync("instances", 2);

        second.Kill();
        await first.UntilAsync("instances", 1);
        Assert.True(await first.NextNumberAsync("leads") > next);
        await JobsContinueAsync();
    }

    [Fact]
    public async Task After_a_restore_programs_use_the_data_of_the_backup()
    {
        var (first, second, token) = await StartTwoAsync();
        var backup = Path.Combine(_folder, "backup.db");
        await RunAsync("snapshot", "save", backup, "--endpoints", _cluster.Members[0].Endpoint.Authority);
        await SetGreetingAsync("after");
        await Task.WhenAll(first.UntilAsync("greeting", "after"), second.UntilAsync("greeting", "after"));

        foreach (var member in _cluster.Members)
        {
            member.Kill();
            await member.RestoreAsync(backup);
        }

        // The backup has the lease of the leader service, which would continue after a shorter outage.
        await first.UntilAsync("stops", token);
        _cluster.Members.ForEach(member => member.Start());
        await Task.WhenAll(first.UntilAsync("greeting", "before"), second.UntilAsync("greeting", "before"));
        var next = await Task.WhenAny(first.NextNumberAsync("leads"), second.NextNumberAsync("leads"));
        Assert.True(await next > token);

        // The cluster no longer knows which times since the backup have had their jobs, so these can start again.
        await UntilJobAsync();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _instances.ForEach(instance => instance.Dispose());
        _cluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    // The first instance has the lock of the leader service; returns its token.
    private async Task<(InstanceProcess First, InstanceProcess Second, long Token)> StartTwoAsync()
    {
        await _cluster.ReadyAsync(0, 1, 2);
        await SetGreetingAsync("before");
        var first = Start("first");
        var token = await first.NextNumberAsync("leads");
        var second = Start("second");
        await Task.WhenAll(first.UntilAsync("instances", 2), second.UntilAsync("instances", 2));
        await Task.WhenAll(first.UntilAsync("greeting", "before"), second.UntilAsync("greeting", "before"));
        return (first, second, token);
    }

    private InstanceProcess Start(string name)
    {
        var instance = new InstanceProcess(
            _cluster.Members.Select(member => member.Endpoint), Path.Combine(_folder, $"{name}.json"), _sessionTtl);
        _instances.Add(instance);
        return instance;
    }

    // No time may have started twice.
    private async Task JobsContinueAsync()
    {
        await UntilJobAsync();
        var times = _instances.SelectMany(instance => instance.All("job")).ToList();
        Assert.Equal(times.Distinct(), times);
    }

    // Waits for a job whose time is after now.
    private async Task UntilJobAsync()
    {
        var now = MemberCluster.Time.GetUtcNow().ToUnixTimeSeconds();
        var next = await Task.WhenAny(_instances.Where(instance => instance.IsRunning).Select(async instance =>
        {
            while (await instance.NextNumberAsync("job") <= now)
            {
            }
        }));
        await next;
    }

    private Task SetGreetingAsync(string greeting) => RunAsync(
        "config",
        "set",
        "orders",
        $"Greeting={greeting}",
        "--endpoints",
        string.Join(',', _cluster.Members.Select(member => member.Endpoint.Authority)));

    private static async Task RunAsync(params string[] arguments)
    {
        var (code, said) = await MemberProcess.RunAsync(arguments);
        Assert.True(code == 0, said);
    }
}
