using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Locks.Tests;

/// <summary>One instance of a program with a leader service, whose work a test controls.</summary>
internal sealed class LeaderProgram : IAsyncDisposable
{
    private readonly Channel<Leadership> _started = Channel.CreateUnbounded<Leadership>();
    private readonly IHost _host;
    private readonly bool _ignoresStop;

    private LeaderProgram(Uri endpoint, string name, int shards, TimeSpan? handOverTime)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.AddProvider(Lines);
        builder.Services.AddEtcdClient(endpoint.ToString()).AddLeaderService<Service>(name, shards)
            .AddSingleton(this);
        if (handOverTime is { } limit)
        {
            _ignoresStop = true;

            // Only so that the test can move the time.
            var options = new EtcdClientOptions { Endpoints = { $"{endpoint}" }, SessionTtl = LockProgram.Ttl };
            builder.Services.AddSampanLocks(locks => locks.HandOverTime = limit)
                .AddSingleton(_ => new EtcdConnection(options, Time, NullLogger.Instance));
        }

        _host = builder.Build();
    }

    /// <summary>What the host and the leader service log.</summary>
    public LogLines Lines { get; } = new();

    /// <summary>The clock of a program with a hand-over time.</summary>
    public EarlyTime Time { get; } = new();

    /// <summary>The end of the work. Without a result, the work continues until it is stopped.</summary>
    public TaskCompletionSource Work { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Is canceled when the host stops.</summary>
    public CancellationToken Stopping =>
        _host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

    /// <summary>Starts an instance. With a hand-over time, its work does not end when it is stopped.</summary>
    public static async Task<LeaderProgram> StartAsync(
        Uri endpoint, string name, int shards = 1, TimeSpan? handOverTime = null)
    {
        var program = new LeaderProgram(endpoint, name, shards, handOverTime);
        await program._host.StartAsync();
        return program;
    }

    /// <summary>Waits until this instance creates the service. Returns the token.</summary>
    public async Task<long> LeadsAsync() => (await _started.Reader.ReadAsync()).FencingToken;

    /// <summary>Waits until this instance has created so many objects. Returns their shards and tokens.</summary>
    public async Task<Dictionary<int, long>> LeadsShardsAsync(int count)
    {
        var shards = new Dictionary<int, long>();
        while (shards.Count < count)
        {
            var leadership = await _started.Reader.ReadAsync();
            shards.Add(leadership.Shard, leadership.FencingToken);
        }

        return shards;
    }

    /// <summary>Whether the service was created more often than <see cref="LeadsAsync"/> was called.</summary>
    public bool HasStartedAgain => _started.Reader.Count > 0;

    /// <summary>Stops the program in the usual way.</summary>
    public Task StopAsync() => _host.StopAsync();

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _host.StopAsync();
        }
        catch (InvalidOperationException failure) when (failure == Work.Task.Exception?.InnerException)
        {
            // The host reports the failure that the test has caused.
        }

        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private sealed class Service(Leadership leadership, LeaderProgram program) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await program._started.Writer.WriteAsync(leadership, stoppingToken);
            await program.Work.Task.WaitAsync(program._ignoresStop ? default : stoppingToken);
        }
    }
}
