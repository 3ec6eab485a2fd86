using Sampan.Base;
using Sampan.Model;
using Sampan.Storage.Log;
using Sampan.Testing.Files;
using Sampan.TestSupport.Levels;

namespace Sampan.Storage.Tests.Log;

/// <summary>
/// Tests that after any crash, the log contains all acknowledged batches, and the unfinished one completely or not at
/// all.
/// </summary>
public sealed class LogCrashTests
{
    /// <summary>
    /// Compares random histories with a simple model. Crashes of the process and the machine can occur at any time,
    /// including starts. Seed 1 tests that a sync marker never reaches the disk before its batch.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("Level", "Sweep")]
    public void Random_histories_survive_crashes(ulong seed)
    {
        var prng = new Prng(seed);
        for (var history = 0; history < TestLevel.Cases(20); history++)
        {
            LogLives.Run(prng.Fork(), lives: 14);
        }
    }

    /// <summary>
    /// The process is killed during a sync, and the power fails at some call of the next start. No disk is damaged and
    /// no acknowledged data is missing, so the following start must not be refused.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void A_power_cut_in_the_start_after_a_kill_is_no_damage()
    {
        for (var seed = 1UL; seed <= 40; seed++)
        {
            var killed = KilledInASync(seed);
            var whole = killed.Clone();
            LogScripts.Open(whole).Dispose();
            var prng = new Prng(seed);
            for (var call = killed.CallCount + 1; call <= whole.CallCount; call++)
            {
                var cut = killed.Clone();
                cut.CrashAt(call, CrashPoint.Midway);
                Assert.Throws<SimulatedCrashException>(() => LogScripts.Open(cut));
                for (var outcome = 0; outcome < 8; outcome++)
                {
                    LogScripts.Open(cut.Clone().Crash(prng)).Dispose();
                }
            }
        }
    }

    /// <summary>Stops a script before, during and after each of its calls, then starts the store again.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Every_call_may_be_the_last()
    {
        var whole = LogScripts.Disk();
        var states = RunScript(whole, []);
        for (var call = 1L; call <= whole.CallCount; call++)
        {
            foreach (var moment in Enum.GetValues<CrashPoint>())
            {
                CheckCrashAt(call, moment, states);
            }
        }
    }

    // An append consists of a write and a sync.
    private static SimulatedFileSystem KilledInASync(ulong seed)
    {
        var disk = LogScripts.Disk(seed);
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 1)));
        disk.CrashAt(disk.CallCount + 2, CrashPoint.Before);
        Assert.Throws<SimulatedCrashException>(
            () => log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 2, count: 1))));
        return disk.Kill();
    }

    private static void CheckCrashAt(long call, CrashPoint moment, List<string> states)
    {
        var disk = LogScripts.Disk();
        disk.CrashAt(call, moment);
        var reached = new List<string>();
        Assert.Throws<SimulatedCrashException>(() => RunScript(disk, reached));
        var allowed = states.Skip(Math.Max(reached.Count - 1, 0)).Take(2).ToArray();
        for (var outcome = 0UL; outcome < 3; outcome++)
        {
            var found = disk.Clone().Crash(new Prng(((ulong)call * 8) + outcome));
            CheckDoubleCrash(found, allowed, (ulong)call);
        }

        CheckDoubleCrash(disk.Kill(), allowed, (ulong)call);
    }

    // Starts the store, stops it at some call of this start, and starts it again. It must find the same data.
    private static void CheckDoubleCrash(SimulatedFileSystem found, string[] allowed, ulong seed)
    {
        var prng = new Prng(seed);
        var first = found.Clone();
        var before = first.CallCount;
        var state = LogScripts.Describe(first);
        Assert.Contains(state, allowed);
        Assert.Equal(state, LogScripts.Describe(first.Crash(prng)));

        var stopped = found.Clone();
        stopped.CrashAt(before + 1 + (long)prng.NextBelow((ulong)(first.CallCount - before)), CrashPoint.Midway);
        try
        {
            LogScripts.Describe(stopped);
        }
        catch (SimulatedCrashException)
        {
            // The planned crash. If a call is refused before it has an effect, the crash is later, or does not occur.
        }

        Assert.Contains(LogScripts.Describe(stopped.Crash(prng)), allowed);
    }

    private static List<string> RunScript(SimulatedFileSystem disk, List<string> states)
    {
        var model = new LogModel();
        var prng = new Prng(77);
        using var log = LogScripts.Open(disk);
        states.Add(model.Describe());
        for (var i = 0; i < 14; i++)
        {
            var batch = LogScripts.Draw(prng, model);
            log.Append(batch);
            model.Take(batch);
            states.Add(model.Describe());
            if (i % 3 == 0)
            {
                log.MarkIdle();
            }
        }

        // Large enough to fill the first segment.
        for (var i = 0; i < 4; i++)
        {
            var group = model.Groups.First(pair => pair.Value.Replica > 0);
            var term = group.Value.HardState.Term + 1;
            var batch = LogBatch.Of(LogScripts.Entries(group.Key, term, group.Value.Last + 1, count: 2, bytes: 7000));
            log.Append(batch);
            model.Take(batch);
            states.Add(model.Describe());
        }

        return states;
    }
}
