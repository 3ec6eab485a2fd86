using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests.Sagas;

/// <summary>A program with sagas whose first step always fails. Its undo and its last step wait for the test.</summary>
internal sealed class TransferProgram : IAsyncDisposable
{
    private readonly IHost _host;

    private TransferProgram(IHost host) => _host = host;

    public Saga<Transfer> Saga => _host.Services.GetRequiredService<Saga<Transfer>>();

    /// <summary>Lets waiting calls end.</summary>
    public TaskCompletionSource End => _host.Services.GetRequiredService<TaskCompletionSource>();

    public static async Task<TransferProgram> StartAsync(Cluster cluster, string root = "/sampan", bool waits = false)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        builder.Services.AddPatientEtcdClient(cluster.Addresses[0].ToString(), options => options.Root = root)
            .AddSaga<Transfer>("transfer", saga => _ = waits
                ? saga.Step<Withdraw, int>("withdraw").WaitFor("approval", TimeSpan.FromDays(3))
                : saga.Step<Withdraw>("withdraw").Step<Deposit>("deposit"));
        var program = new TransferProgram(builder.Build());
        await program._host.StartAsync();
        return program;
    }

    public async ValueTask DisposeAsync()
    {
        End.TrySetResult();
        await _host.StopAsync();
        _host.Dispose();
    }

    internal sealed record Transfer(string To);

    private sealed class Withdraw(TaskCompletionSource end) : IUndoableStep<Transfer>
    {
        public Task<SagaAnswer> RunAsync(Transfer input, SagaCall call, CancellationToken stop) =>
            throw new InvalidOperationException("the bank is closed");

        public async Task<SagaAnswer> UndoAsync(Transfer input, SagaCall call, CancellationToken stop)
        {
            await end.Task.WaitAsync(stop);
            return SagaAnswer.Done;
        }
    }

    private sealed class Deposit(TaskCompletionSource end) : ISagaStep<Transfer>
    {
        public async Task<SagaAnswer> RunAsync(Transfer input, SagaCall call, CancellationToken stop)
        {
            await end.Task.WaitAsync(stop);
            return SagaAnswer.Done;
        }
    }
}
