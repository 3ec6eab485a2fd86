using Sampan.Base;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Tests.Faults;

/// <summary>One move with one kill.</summary>
/// <param name="IsOnline">The mode of the move.</param>
/// <param name="Interruption">If there is one, the move ends after this step, and the kill meets its abort.</param>
/// <param name="Step">The step after which the kill happens.</param>
/// <param name="Victim">What is killed.</param>
/// <param name="IsAborted">Whether the next command is an abort, and not the same move.</param>
internal sealed record KillCase(bool IsOnline, MoveStep? Interruption, MoveStep Step, Victim Victim, bool IsAborted)
{
    private static readonly MoveStep[] _abort =
        [MoveStep.CopyAborted, MoveStep.Reopened, MoveStep.Finished, MoveStep.CopyDeleted];

    private static readonly MoveStep[] _onlyOnline =
    [
        MoveStep.SchemaCopied, MoveStep.Published, MoveStep.Subscribed, MoveStep.CaughtUp, MoveStep.Paused,
        MoveStep.Resumed,
    ];

    /// <summary>
    /// Each step of each mode with one victim. With <paramref name="hasAll"/>, each step has each victim, followed by
    /// the same move and by an abort.
    /// </summary>
    public static List<KillCase> List(bool hasAll)
    {
        var cases = new List<KillCase>();
        foreach (var isOnline in new[] { true, false })
        {
            MoveStep? last = isOnline ? MoveStep.Resumed : MoveStep.Closed;
            foreach (var (interruption, step) in StepsOf(isOnline).Select(step => ((MoveStep?)null, step))
                .Concat(_abort.Select(step => (last, step))))
            {
                var victims = Enum.GetValues<Victim>();
                foreach (var victim in hasAll ? victims : [victims[cases.Count % victims.Length]])
                {
                    var isAborted = (hasAll ? (int)step : cases.Count / victims.Length) % 2 == 0;
                    var one = new KillCase(isOnline, interruption, step, victim, isAborted);
                    cases.AddRange(hasAll && victim != Victim.Writers
                        ? [one, one with { IsAborted = !isAborted }]
                        : [one]);
                }
            }
        }

        return cases;
    }

    /// <summary>Draws a case. Its abort can follow any step before the opening.</summary>
    public static KillCase Draw(Prng random, Victim victim)
    {
        var isOnline = random.Chance(1, 2);
        var steps = StepsOf(isOnline);
        var step = steps[random.NextBelow(steps.Length)];
        var one = new KillCase(isOnline, Interruption: null, step, victim, IsAborted: random.Chance(1, 2));
        if (step >= MoveStep.Opened || !random.Chance(1, 4))
        {
            return one;
        }

        MoveStep[] later = [.. _abort.Where(next => next != MoveStep.Reopened || step >= MoveStep.Closed)];
        return one with { Interruption = step, Step = later[random.NextBelow(later.Length)] };
    }

    // A new step is in the list of both modes, and fails the test in a mode that does not reach it.
    private static MoveStep[] StepsOf(bool isOnline) =>
    [
        .. Enum.GetValues<MoveStep>().Where(
            step => (step == MoveStep.Finished || !_abort.Contains(step)) && (isOnline || !_onlyOnline.Contains(step))),
    ];
}
