using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Sampan.Connections;

/// <summary>
/// Lets running jobs and message handlers end before the host stops any service, because they can use every service
/// of the application. Any thread.
/// </summary>
internal sealed class RunningWork : IHostedLifecycleService
{
    // Guards the field below.
    private readonly Lock _gate = new();
    private readonly List<Func<CancellationToken, Task>> _drains = [];

    /// <summary>Registers the service, once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(RunningWork)))
        {
            return;
        }

        // The host notifies the first service last. So callers have left this instance before the wait begins.
        services.AddSingleton(_ => new RunningWork()).Insert(
            0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredService<RunningWork>()));
    }

    /// <summary>Adds a kind of work.</summary>
    /// <param name="drain">
    /// Begins no further work, and returns when the running work has ended or the host has stopped waiting. The host
    /// can call it twice.
    /// </param>
    public void Add(Func<CancellationToken, Task> drain)
    {
        lock (_gate)
        {
            _drains.Add(drain);
        }
    }

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        Func<CancellationToken, Task>[] drains;
        lock (_gate)
        {
            drains = [.. _drains];
        }

        return Task.WhenAll(drains.Select(drain => drain(cancellationToken)));
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
