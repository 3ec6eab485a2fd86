using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Io;

namespace Sampan.Load.Sagas;

/// <summary>A saga that waits for a month, or that continues after a short timeout and notes how late it is.</summary>
internal sealed class WaitingSaga(Saga<WaitingSaga.Input> saga, WaitingSaga.Arrivals arrivals)
{
    /// <summary>The name of the saga.</summary>
    public const string Name = "waiting";

    private const int StartedTogether = 64, Timeouts = 500;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(20);
    private static readonly BootTimeProvider _time = new();

    /// <summary>Adds the saga and this class.</summary>
    public static void AddTo(IServiceCollection services) => services
        .AddSingleton(new Arrivals())
        .AddSingleton(provider => new WaitingSaga(
            provider.GetRequiredService<Saga<Input>>(), provider.GetRequiredService<Arrivals>()))
        .AddTransient(provider => new Arrive(provider.GetRequiredService<Arrivals>()))
        .AddSaga<Input>(Name, saga => saga
            .WaitFor("month", TimeSpan.FromDays(30)).When(input => input.Started is null)
            .WaitFor("moment", _timeout).ContinueOnTimeout().When(input => input.Started is not null)
            .Step<Arrive>("arrive"));

    /// <summary>Starts sagas that wait for a month.</summary>
    public async Task<string> StoreAsync(int count)
    {
        foreach (var some in Enumerable.Range(0, count).Chunk(StartedTogether))
        {
            await Task.WhenAll(some.Select(_ => saga.StartAsync(new Input(Started: null))));
        }

        return "stored";
    }

    /// <summary>Lets 50 sagas a second time out. Returns the milliseconds from each timeout to the next step.</summary>
    public async Task<string> TimeOutAsync()
    {
        using var timer = new PeriodicTimer(_interval, _time);
        List<Task> all = [];
        while (all.Count < Timeouts && await timer.WaitForNextTickAsync())
        {
            all.Add(RunAsync());
        }

        await Task.WhenAll(all);
        return string.Join(' ', arrivals.Select(ms => ms.ToString(CultureInfo.InvariantCulture)));

        async Task RunAsync() => await saga.WaitAsync((await saga.StartAsync(new Input(_time.GetTimestamp()))).Id);
    }

    /// <summary>The input, with the timestamp of the start if the wait is short.</summary>
    internal sealed record Input(long? Started);

    /// <summary>The lateness of each timeout, in milliseconds.</summary>
    internal sealed class Arrivals : ConcurrentQueue<double>;

    private sealed class Arrive(Arrivals arrivals) : ISagaStep<Input>
    {
        public Task<SagaAnswer> RunAsync(Input input, SagaCall call, CancellationToken stop)
        {
            arrivals.Enqueue((_time.GetElapsedTime(input.Started.GetValueOrDefault()) - _timeout).TotalMilliseconds);
            return Task.FromResult(SagaAnswer.Done);
        }
    }
}
