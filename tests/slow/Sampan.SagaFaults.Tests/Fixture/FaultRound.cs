using Sampan.SagaFaults.Tests.Programs;
using Sampan.TestSupport;

namespace Sampan.SagaFaults.Tests.Fixture;

/// <summary>Starts a saga for each moment that is critical, and then causes a fault.</summary>
/// <param name="system">The processes.</param>
/// <param name="number">Distinguishes this round from others.</param>
internal sealed class FaultRound(SagaSystem system, int number)
{
    private readonly List<string> _sagas = [];
    private readonly List<HeldCall> _held = [];
    private ServiceProcess _owner = system.Instances[number % 2];
    private ServiceProcess _other = system.Instances[(number + 1) % 2];

    // An undo of its own in the first round, so that its alarm ends long before the last round.
    private string FailingUndo => number == 0 ? "refund" : "return";

    private string AlarmOfUndo => $"sagas.transfer.{(number == 0 ? "withdraw" : "fee")}.undo";

    /// <summary>Runs the round. Returns when all its sagas have ended.</summary>
    /// <param name="fault">What happens.</param>
    /// <param name="afterTakeover">Whether it happens to an instance that has just taken over the sagas.</param>
    public async Task RunAsync(Fault fault, bool afterTakeover)
    {
        var first = await HoldAsync(new Transfer($"{number}-between-steps"), "fee", isExecuted: false);
        await HoldAsync(new Transfer($"{number}-pivot-called"), "deposit", isExecuted: true);
        await HoldAsync(new Transfer($"{number}-undo-called", "deposit"), "refund", isExecuted: true);
        var failing = await FailAsync();
        if (afterTakeover)
        {
            await TakeOverAsync(first);
        }

        var alarm = $"faults.{number}";
        var message = system.Messages.Hold();
        await system.Alarms.RaiseAsync(alarm, "The test needs a message.");
        await system.WaitAsync(message.Arrived.WaitAsync);

        using var gaveUp = new CancellationTokenSource();
        var last = new Transfer($"{number}-start-not-answered");
        _sagas.Add(last.Id);
        var start = system.StartAsync(_owner, last, gaveUp.Token);
        await CauseAsync(fault);
        await gaveUp.CancelAsync();
        await start.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await system.StartAsync(_other, last);

        message.Release();
        system.Calls.Repair(failing, FailingUndo);
        await system.WaitAsync(_ => Poll.UntilAsync(
            system.Sagas.ReadStatesAsync,
            states => _sagas.TrueForAll(saga => StoredSagas.HasEnded(states.GetValueOrDefault(saga)))));
        await EndAsync(fault);
        await system.WaitAsync(cancellation => system.Messages.UntilAsync(alarm, cancellation));
        await system.Alarms.EndAllAsync(alarm);
    }

    private async Task<HeldCall> HoldAsync(Transfer transfer, string step, bool isExecuted)
    {
        var call = system.Calls.Hold(transfer.Id, step, isExecuted);
        _held.Add(call);
        _sagas.Add(transfer.Id);
        await system.StartAsync(_owner, transfer);
        await system.WaitAsync(call.Arrived.WaitAsync);
        return call;
    }

    // Returns the ID of a saga whose undo has failed until the alarm.
    private async Task<string> FailAsync()
    {
        var transfer = new Transfer($"{number}-undo-fails", "deposit");
        _ = system.Calls.Fail(transfer.Id, FailingUndo);
        _sagas.Add(transfer.Id);
        await system.StartAsync(_owner, transfer);
        var item = $"{SagaSystem.AlarmKeys}{AlarmOfUndo}/{transfer.Id}";
        await system.UntilAsync(item, keys => keys.Find(item) is not null);
        return transfer.Id;
    }

    // Returns when the other instance has called a step again.
    private async Task TakeOverAsync(HeldCall first)
    {
        var again = system.Calls.Hold($"{number}-between-steps", "fee", isExecuted: true);
        _held.Add(again);
        _owner.Kill();
        await system.WaitAsync(again.Arrived.WaitAsync);
        first.Release();
        await _owner.StartAsync();
        (_owner, _other) = (_other, _owner);
    }

    private async Task CauseAsync(Fault fault)
    {
        switch (fault)
        {
            case Fault.KillLeader:
                var leader = await system.Cluster.LeaderAsync();
                system.Cluster.Members[leader].Kill();
                ReleaseCalls();
                await system.Cluster.LeaderAsync();
                system.Cluster.Members[leader].Start();
                break;
            case Fault.KillInstance:
                _owner.Kill();
                await _owner.StartAsync();
                break;
            case Fault.PauseInstance:
                _owner.Pause();
                break;
            case Fault.StopInstance:
                _owner.Terminate();
                ReleaseCalls();
                await _owner.EndAsync();
                await _owner.StartAsync();
                break;
            case Fault.KillBanks:
                system.Banks.ToList().ForEach(bank => bank.Kill());
                ReleaseCalls();
                await Task.WhenAll(system.Banks.Select(bank => bank.StartAsync()));
                break;
            default:
                await system.RestartAsync();
                break;
        }
    }

    // Calls of an instance that has failed arrive after the end of their sagas.
    private async Task EndAsync(Fault fault)
    {
        if (fault == Fault.PauseInstance)
        {
            _owner.Resume();
        }

        ReleaseCalls();
        await system.WaitAsync(Task.WhenAll(_held.Select(call => call.Ended)).WaitAsync);
    }

    private void ReleaseCalls() => _held.ForEach(call => call.Release());
}
