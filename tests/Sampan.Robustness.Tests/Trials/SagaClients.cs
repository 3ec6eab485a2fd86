using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Trials;

/// <summary>
/// Two instances of an application that transfer money with sagas. The bank refuses every fourth deposit. Its books are
/// kept here, outside of the servers.
/// </summary>
internal sealed class SagaClients : IDisposable
{
    private readonly MemberCluster _cluster;
    private readonly IHost[] _instances;
    private readonly Books _books = new();
    private readonly ConcurrentDictionary<int, SagaResult> _answers = new();
    private int _last;

    /// <summary>Creates the instances. Each prefers another member.</summary>
    public SagaClients(MemberCluster cluster)
    {
        _cluster = cluster;
        var endpoints = cluster.Members.Select(member => $"{member.Endpoint}");
        _instances = [CreateInstance(endpoints), CreateInstance(endpoints.Reverse())];
    }

    [Flags]
    private enum Steps
    {
        None = 0,
        Withdrawn = 1,
        Deposited = 2,
        Refunded = 4,
    }

    /// <summary>The number of sagas whose end was reported to their caller.</summary>
    public int Ended => _answers.Count(answer => answer.Value.HasEnded);

    /// <summary>Runs sagas until the token is canceled.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        await Task.WhenAll(_instances.Select(instance => instance.StartAsync(end)));
        await Task.WhenAll(_instances.Select(instance => RunAsync(SagaOf(instance), end)));
    }

    /// <summary>
    /// Checks that each saga ends, keeps the result that its caller got, and has moved the money entirely or not at
    /// all. Then it stops the instances.
    /// </summary>
    public async Task CheckAsync()
    {
        for (var number = 1; number <= _last; number++)
        {
            var (id, stored) = ($"{number}", default(SagaResult));
            await _cluster.UntilAsync($"the end of saga {id}", async () =>
                (stored = await SagaOf(_instances[0]).FindAsync(id)) is not { HasEnded: false });
            var (answer, steps) = (_answers.GetValueOrDefault(number), _books.GetValueOrDefault(number));
            var problem = $"saga {id} is {stored?.State}; its caller got {answer?.State}, and the bank has {steps}";
            Assert.True(answer is null || stored is not null, problem);
            Assert.True(answer is not { HasEnded: true } || answer.State == stored?.State, problem);
            Steps[] allowed = stored?.State switch
            {
                SagaState.Succeeded => [Steps.Withdrawn | Steps.Deposited],
                SagaState.Undone => [Steps.Withdrawn | Steps.Refunded, Steps.Refunded, Steps.None],
                _ => [Steps.None],
            };
            Assert.True(allowed.Contains(steps), problem);
        }

        Assert.Contains(_answers.Values, answer => answer.State == SagaState.Succeeded);
        Assert.Contains(_answers.Values, answer => answer.State == SagaState.Undone);
        await Task.WhenAll(_instances.Select(instance => instance.StopAsync()));
    }

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_instances, instance => instance.Dispose());

    private static Saga<Transfer> SagaOf(IHost instance) => instance.Services.GetRequiredService<Saga<Transfer>>();

    private IHost CreateInstance(IEnumerable<string> endpoints)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(_books)
            .AddEtcdClient(string.Join(',', endpoints), options => options.SessionTtl = TimeSpan.FromSeconds(5))
            .AddSaga<Transfer>("transfer", saga => saga.Step<Withdraw>("withdraw").Step<Deposit>("deposit"));
        return builder.Build();
    }

    private async Task RunAsync(Saga<Transfer> saga, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var transfer = new Transfer(Interlocked.Increment(ref _last));
            try
            {
                // The second call is a retry with the same ID, which waits for the result.
                _answers[transfer.Number] = await saga.StartAsync(transfer, $"{transfer.Number}", default);
                _answers[transfer.Number] = await saga.RunAsync(transfer, $"{transfer.Number}", end);
            }
            catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
            {
                // The saga may or may not have started.
            }

            await Task.Delay(2 * ClusterLoad.Pause, MemberCluster.Time, CancellationToken.None);
        }
    }

    private sealed record Transfer(int Number);

    // As with an inbox, a step counts once, however often it is called.
    private sealed class Books : ConcurrentDictionary<int, Steps>
    {
        public Task<SagaAnswer> AddAsync(Transfer transfer, Steps step)
        {
            AddOrUpdate(transfer.Number, step, (_, earlier) => earlier | step);
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    private sealed class Withdraw(Books books) : IUndoableStep<Transfer>
    {
        public Task<SagaAnswer> RunAsync(Transfer input, SagaCall call, CancellationToken stop) =>
            books.AddAsync(input, Steps.Withdrawn);

        public Task<SagaAnswer> UndoAsync(Transfer input, SagaCall call, CancellationToken stop) =>
            books.AddAsync(input, Steps.Refunded);
    }

    private sealed class Deposit(Books books) : ISagaStep<Transfer>
    {
        public Task<SagaAnswer> RunAsync(Transfer input, SagaCall call, CancellationToken stop) => input.Number % 4 == 0
            ? Task.FromResult(SagaAnswer.Refused("the account is closed"))
            : books.AddAsync(input, Steps.Deposited);
    }
}
