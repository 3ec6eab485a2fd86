using System.CommandLine;
using Sampan.Base;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>
/// Kills and pauses processes that take locks: tokens must rise, and without pauses there must never be two holders.
/// </summary>
internal sealed class LockFaults
{
    // Processes of a group take the same locks.
    private const int GroupSize = 6;

    // One of so many faults is a kill. The next process needs half a second of processor time to start.
    private const int KillPart = 24;

    // More processes that start at the same time would take the processor time of the others.
    private const int StartsMax = 6;

    private static readonly TimeSpan _pauseMax = TimeSpan.FromSeconds(9);
    private static readonly TimeSpan _reportInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _restMax = TimeSpan.FromSeconds(7);

    private readonly BootTimeProvider _time = new();
    private readonly LockReceiver _receiver = new();

    private readonly TimeSpan _duration;
    private readonly int _faultsMax;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private long _begun;
    private int _kills;
    private int _pauses;
    private int _held;

    private LockFaults(TimeSpan duration, int faultsMax) => (_duration, _faultsMax) = (duration, faultsMax);

    /// <summary>Returns the command.</summary>
    public static Command Command()
    {
        var seconds = new Option<int>("--seconds")
        {
            Description = "How long processes are killed and paused.",
            DefaultValueFactory = _ => 300,
        };
        var faults = new Option<int>("--faults")
        {
            Description = "Ends earlier, after this number of kills and pauses.",
            DefaultValueFactory = _ => int.MaxValue,
        };
        var processes = new Option<int>("--processes")
        {
            Description = $"Number of processes. Each {GroupSize} of them take the same locks.",
            DefaultValueFactory = _ => 24,
        };
        var seed = new Option<ulong>("--seed")
        {
            Description = "Selects other random faults.",
            DefaultValueFactory = _ => 1,
        };
        var command = new Command(
            "locks-faults",
            "Kills and pauses processes that take locks of three members. Exit code 1 if a token does not rise, or if\n"
            + "a lock has two holders although none was paused.")
        {
            seconds, faults, processes, seed, LockInstance.Command(),
        };
        command.SetAction((parsed, cancellation) =>
            new LockFaults(TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(faults)).RunAsync(
                parsed.GetValue(processes), new Prng(parsed.GetValue(seed)), cancellation));
        return command;
    }

    private async Task<int> RunAsync(int processes, Prng random, CancellationToken cancellation)
    {
        // While the runtime waits for the output of a process, it blocks a thread.
        ThreadPool.SetMinThreads(2 * processes, Environment.ProcessorCount);
        using var cluster = new ServerCluster(Programs.Sampan);
        await cluster.StartAsync(cancellation);
        lock (_gate)
        {
            _begun = _time.GetTimestamp();
        }

        using var starts = new SemaphoreSlim(StartsMax);
        var work = Task.WhenAll(Enumerable.Range(0, processes).Select(
            number => ReplaceKilledAsync(number, starts, random.Fork(), cancellation)).ToList());
        do
        {
            await Task.WhenAny(work, Task.Delay(_reportInterval, _time, CancellationToken.None));
            lock (_gate)
            {
                Console.Out.WriteLine(
                    $"{_time.GetElapsedTime(_begun):mm\\:ss}: {_kills} kills and {_pauses} pauses of processes "
                    + $"with {_held} locks, {_receiver}");
            }
        }
        while (!work.IsCompleted);
        await work;
        return _receiver.IsCorrect ? 0 : 1;
    }

    private async Task ReplaceKilledAsync(
        int number, SemaphoreSlim starts, Prng random, CancellationToken cancellation)
    {
        bool isKilled;
        do
        {
            using var process = await StartAsync(number, starts, cancellation);
            var answers = _receiver.AnswerAsync(process);
            try
            {
                isKilled = await PauseUntilKilledAsync(process, random, cancellation);
            }
            finally
            {
                _receiver.Excuse(process);
                process.Kill();
                await answers;
            }
        }
        while (isKilled);
    }

    private static async Task<LoadProcess> StartAsync(
        int number, SemaphoreSlim starts, CancellationToken cancellation)
    {
        await starts.WaitAsync(cancellation);
        try
        {
            var process = LoadProcess.Start(
                "locks-faults", "instance", ServerCluster.EndpointOf(number), $"{number / GroupSize}");
            await process.ReadAsync(CancellationToken.None);
            return process;
        }
        finally
        {
            starts.Release();
        }
    }

    // Returns false if there are enough faults.
    private async Task<bool> PauseUntilKilledAsync(LoadProcess process, Prng random, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(random.NextBelow(_restMax), _time, cancellation);
            var isKill = random.NextBelow(KillPart) == 0;
            if (!TryCount(process, isKill))
            {
                return false;
            }

            if (isKill)
            {
                return true;
            }

            // Most pauses are short. Every eighth is longer than the TTL of the locks.
            var pause = random.NextBelow(random.NextBelow(_pauseMax));
            await process.PauseAsync(pause, cancellation);
            await Task.Delay(LockReceiver.Recovery, _time, cancellation);
            _receiver.EndExcuse(process);
        }
    }

    // From here on, the process may lose its locks without notice.
    private bool TryCount(LoadProcess process, bool isKill)
    {
        lock (_gate)
        {
            if (_kills + _pauses >= _faultsMax || _time.GetElapsedTime(_begun) >= _duration)
            {
                return false;
            }

            (_kills, _pauses) = isKill ? (_kills + 1, _pauses) : (_kills, _pauses + 1);
            _held += _receiver.Excuse(process);
            return true;
        }
    }
}
