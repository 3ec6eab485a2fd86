using System.Text.Json;
using Sampan.Base;
using Sampan.Records;
using Sampan.Running;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Sagas;

/// <summary>
/// Programs that start and execute sagas with services whose calls fail in all ways. Programs are killed, paused and
/// stopped, and lose their sessions, and old backups are restored. At the end all services work, and each saga ends.
/// </summary>
internal sealed class SagaPrograms : ILeaseClients
{
    // After the faults of the cluster, so many sagas still meet those of services and programs.
    private const int SagasAfterFaults = 30;
    private const int OrdersMax = 5;

    // The end of an alarm that often returns is reported after 32 minutes of the leader's clock.
    private static readonly TimeSpan _alarmLimit = TimeSpan.FromSeconds(12);

    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly SagaChecker _checker;
    private readonly SimulatedServices _services;
    private readonly AlarmLeaders _alarms;
    private readonly ProgramClock _clock;
    private readonly ProgramCluster _administrator;
    private readonly SagaRestores _restores;
    private readonly Prng _prng;
    private readonly Dictionary<LeaseHolder, SagaProgram> _programs = [];
    private readonly List<Task> _tasks = [];
    private int _count;
    private int _programCount;
    private int _countMax = int.MaxValue;
    private Task? _last;

    /// <summary>Creates programs that do not run yet.</summary>
    public SagaPrograms(SimulationWorld world, RegisterClients clients, SagaChecker checker, Prng prng)
    {
        (_world, _clients, _checker, _prng) = (world, clients, checker, prng);
        _services = new SimulatedServices(world, checker, prng.Fork());
        _alarms = new AlarmLeaders(world, clients, checker.Reports, prng.Fork());
        _clock = new ProgramClock(world, speed: 1);
        _administrator = new ProgramCluster(world, clients, SagaChecker.Group, _clock, prng.Fork());
        _restores = new SagaRestores(_administrator, _clock, _services, checker, prng.Fork());
    }

    /// <inheritdoc/>
    public void Start(LeaseHolder holder)
    {
        if (_alarms.TryStart())
        {
            PlanAlarm();
            Begin(_restores.RunAsync());
        }

        PlanNext(holder);
    }

    /// <inheritdoc/>
    public void Stop() => _countMax = _count + SagasAfterFaults;

    /// <inheritdoc/>
    public bool NeedsLease(LeaseHolder holder) => !HaveAllEnded();

    /// <inheritdoc/>
    public bool HaveAllEnded() => _last is { IsCompleted: true };

    /// <inheritdoc/>
    public string Describe() => $"{_count} of {_countMax} sagas have begun; {_alarms.Describe()}; " + string.Join(
        "; ",
        _checker.Open.Select(saga =>
            $"the saga {saga.Key} is {saga.Value.State} at step {saga.Value.Position} of {saga.Value.Owner}"));

    private void PlanNext(LeaseHolder holder) =>
        _world.PlanAfter(TimeSpan.FromMilliseconds(1 + _prng.NextBelow(30)), () => Next(holder));

    private void Next(LeaseHolder holder)
    {
        Sweep();
        if (_restores.IsRestoring)
        {
            _programs.Remove(holder, out var lost);
            lost?.Clock.End();
            PlanNext(holder);
            return;
        }

        if (_count >= _countMax && !_services.AreRepaired)
        {
            _services.AreRepaired = true;
            _alarms.Repair();
        }

        if (_services.AreRepaired && _last is null && _checker.Open.Count == 0)
        {
            _checker.CheckMoney();
            if (_checker.HasRestoredUndoneSaga)
            {
                _world.Situations.Add(RareSituation.RestoredUndoneSaga);
            }

            Begin(_last = FinishAsync());
        }

        if (HaveAllEnded())
        {
            if (_programs.Remove(holder, out var last))
            {
                last.Lose();
            }

            return;
        }

        if (_programs.TryGetValue(holder, out var program) && program.Lease == holder.Lease && !program.HasEnded)
        {
            if (!_services.AreRepaired)
            {
                Act(holder, program);
            }
        }
        else
        {
            program?.Lose();
            _programs.Remove(holder);
            if (holder.Lease != 0)
            {
                var next = new SagaProgram(_world, _clients, _services, holder, ++_programCount, _prng.Fork());
                _programs.Add(holder, next);
                Begin(next.RunAsync());
            }
        }

        PlanNext(holder);
    }

    private void Act(LeaseHolder holder, SagaProgram program)
    {
        switch (_prng.NextBelow(100))
        {
            case 0:
                Trace(program, "killed");
                program.Clock.End();
                holder.Forget();
                break;
            case 1:
                Trace(program, "paused");
                program.Clock.Pause(TimeSpan.FromMilliseconds(_prng.NextBelow(1_000)));
                break;
            case 2:
                Trace(program, "stops");
                Begin(program.StopAsync());
                break;
            case 3 or 4:
                Trace(program, "loses its key");
                Begin(_administrator.WriteAsync(
                    new EtcdTransaction().Delete(EtcdRange.Key(program.Key)), CancellationToken.None));
                break;
            case 5:
                program.Clock.WallOffset = _prng.NextBelow(TimeSpan.FromHours(2)) - TimeSpan.FromHours(1);
                break;
            case < 40 when program.Session is { } session && _count < _countMax:
                Begin(StartAsync(session, program.Clock.GetUtcNow()));
                break;
        }
    }

    private async Task StartAsync(SagaSession session, DateTimeOffset now)
    {
        var uuid = $"saga-{++_count}";
        var id = _prng.Chance(1, 3) ? $"order-{_prng.NextBelow(OrdersMax)}" : uuid;
        var steps = SagaShapes.Draw(_prng);
        var record = new SagaRecord
        {
            Uuid = uuid,
            Format = SagaJson.Format,
            Steps = steps,
            Input = JsonElement.Parse("30"),
            At = now,
        };
        foreach (var step in steps.Where(step => step.Wait is not null))
        {
            // Signals come early, late, twice or never, and contradict each other.
            for (var count = _prng.NextBelow(4); count > 0; count--)
            {
                var signal = new SagaSignal { Uuid = uuid, Refusal = _prng.Chance(1, 4) ? "no" : null, At = now };
                _world.PlanAfter(
                    TimeSpan.FromMilliseconds(_prng.NextBelow(300)), () => Begin(SignalAsync(id, step.Name, signal)));
            }
        }

        var start = await session.StartAsync(id, record, CancellationToken.None).ConfigureAwait(false);
        if (start is { Owner: { } owner, Open: null, Ended: null } && !_checker.IsKnown(owner.Saga.Record.Uuid))
        {
            _world.PlanAfter(TimeSpan.Zero, () => _checker.Missing(id));
        }
    }

    private async Task SignalAsync(string id, string step, SagaSignal signal)
    {
        var restored = _checker.Restored;
        var outcome = await new SignalSender(_administrator, SagaChecker.Keys)
            .SendAsync(id, step, signal, CancellationToken.None).ConfigureAwait(false);
        _world.PlanAfter(TimeSpan.Zero, () => _checker.Answered(step, signal, outcome, restored));
    }

    // An alarm that a person raises and ends.
    private void PlanAlarm() => _world.PlanAfter(TimeSpan.FromMilliseconds(_prng.NextBelow(500)), () =>
    {
        if (!_services.AreRepaired)
        {
            Begin(ChangeAlarmAsync(isRaised: _prng.Chance(2, 3)));
            PlanAlarm();
        }
    });

    private async Task ChangeAlarmAsync(bool isRaised)
    {
        var key = $"{SagaChecker.Alarms.ItemsOf("backup")}default";
        var change = isRaised
            ? new EtcdTransaction().Put(key, "No backup since Sunday")
            : new EtcdTransaction().Delete(EtcdRange.Key(key));
        await _administrator.WriteAsync(change, CancellationToken.None).ConfigureAwait(false);
    }

    // All sagas have ended. All receivers must learn of an alarm that lasts, and of its end.
    private async Task FinishAsync()
    {
        foreach (var isRaised in new[] { true, false })
        {
            await ChangeAlarmAsync(isRaised).ConfigureAwait(false);
            var begin = _clock.GetTimestamp();
            while (_alarms.Describe() is { Length: > 0 } missing)
            {
                if (_clock.GetElapsedTime(begin) > _alarmLimit)
                {
                    throw new SimulationFailedException($"{missing} (I-84)");
                }

                await Task.Delay(TimeSpan.FromMilliseconds(5), _clock, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private void Trace(SagaProgram program, string what) => _world.Trace.Add(default, $"program {program.Id}", what);

    private void Begin(Task task) => _tasks.Add(task);

    // The cluster need not answer, and sessions end.
    private void Sweep() => _tasks.RemoveAll(task =>
    {
        if (task.Exception?.InnerException is { } failure and not (EtcdException or ObjectDisposedException))
        {
            throw new SimulationFailedException($"a program failed: {failure.Message}", failure);
        }

        return task.IsCompleted;
    });
}
