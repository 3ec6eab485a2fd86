using Sampan.Base;
using Sampan.Simulation;
using Sampan.States;

namespace Sampan;

/// <summary>
/// Tests a replicated state with its commands in simulated clusters: stores crash, lose power and messages, restore
/// snapshots, and callers repeat commands. Finds commands whose effect or result differs between stores, because they
/// depend on the order of a <see cref="Dictionary{TKey, TValue}"/>, a clock, random numbers, or data that is not in the
/// JSON of the state. A state on disk uses real files, which takes longer, and gets no services.
/// </summary>
public static class StateSimulation
{
    /// <summary>
    /// Runs one simulation per seed, each with another cluster and other faults. A seed always repeats the same
    /// commands and faults. Throws a <see cref="SimulationFailedException"/> that names the command, the difference and
    /// the seed.
    /// </summary>
    /// <param name="commands">The commands and queries, as the stores use them.</param>
    /// <param name="draw">
    /// Draws a command. It takes all random choices from the generator. Few different keys and numbers find more than
    /// many, because then commands affect each other.
    /// </param>
    /// <param name="query">
    /// Draws a query, in the same way; null for no queries. The answers of all stores after the same commands must be
    /// equal.
    /// </param>
    /// <param name="seeds">
    /// The number of simulations. A hundred take some ten seconds for a small state; a failure that needs a rare fault
    /// can take thousands.
    /// </param>
    /// <param name="firstSeed">The first seed. To repeat a failure, pass its seed and <c>seeds: 1</c>.</param>
    /// <typeparam name="TState">The replicated state.</typeparam>
    public static void Run<TState>(
        CommandSet<TState> commands,
        Func<Prng, IStateCommand<TState>> draw,
        Func<Prng, IStateQuery<TState>>? query = null,
        int seeds = 100,
        ulong firstSeed = 1)
        where TState : class, new()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(seeds, 1);
        for (var seed = firstSeed; seed < firstSeed + (ulong)seeds; seed++)
        {
            using var run = new StateRun<TState>(commands, draw, query, comparesStates: false);
            if (Try(run) is not { } failure)
            {
                continue;
            }

            // The same history again, but with a comparison after each command: it finds the one that caused it.
            using var exact = new StateRun<TState>(commands, draw, query, comparesStates: true);
            failure = Try(exact) ?? failure;
            throw new SimulationFailedException(
                $"{exact.Finding ?? run.Finding ?? failure.Message}{Environment.NewLine}To repeat it, call "
                + $"StateSimulation.Run with firstSeed: {seed} and seeds: 1.",
                failure)
            {
                Trace = failure.Trace,
                LastEvents = failure.LastEvents,
                HistoryPage = failure.HistoryPage,
            };

            SimulationFailedException? Try(StateRun<TState> one)
            {
                try
                {
                    ClusterSimulation.Run(new SimulationOptions { Seed = seed, Machine = one.NewMachine() });
                    return null;
                }
                catch (SimulationFailedException exception)
                {
                    return exception;
                }
            }
        }
    }
}
