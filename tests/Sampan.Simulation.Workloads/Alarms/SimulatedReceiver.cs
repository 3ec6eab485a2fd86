using Sampan.Base;
using Sampan.Plan;
using Sampan.Receivers;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Programs;

namespace Sampan.Simulation.Alarms;

/// <summary>A receiver of alarms, which sometimes refuses a message or does not answer.</summary>
internal sealed class SimulatedReceiver(SimulationWorld world, AlarmChecker checker, string name, Prng prng)
{
    private static readonly TimeSpan _latency = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan _longestOutage = TimeSpan.FromMilliseconds(1_000);

    private Instant _downUntil;

    /// <summary>The name.</summary>
    public string Name => name;

    /// <summary>Whether it accepts all messages.</summary>
    public bool IsRepaired { get; set; }

    /// <summary>The connection of a leader to this receiver.</summary>
    public IAlarmReceiver ConnectTo(ProgramClock leader) => new Connection(this, leader);

    private void Get(IReadOnlyList<AlarmReport> reports, Action<bool> answer) =>
        world.PlanAfter(prng.NextBelow(_latency), () =>
        {
            if (!IsRepaired && prng.Chance(1, 8))
            {
                _downUntil = world.Timeline.Now.After(prng.NextBelow(_longestOutage));
            }

            var isDown = !IsRepaired && world.Timeline.Now < _downUntil;
            if (!isDown)
            {
                checker.Told(name, reports);
            }

            // The answer to a message that arrived can be lost.
            world.PlanAfter(prng.NextBelow(_latency), () => answer(!isDown && (IsRepaired || !prng.Chance(1, 8))));
        });

    private sealed class Connection(SimulatedReceiver receiver, ProgramClock leader) : IAlarmReceiver
    {
        public string Name => receiver.Name;

        public async Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation)
        {
            var answered = new TaskCompletionSource<bool>();
            receiver.Get(reports, answer => leader.Run(() => answered.TrySetResult(answer)));
            if (!await answered.Task.WaitAsync(cancellation).ConfigureAwait(false))
            {
                throw new DeliveryException("it did not answer");
            }
        }
    }
}
