using System.CommandLine;
using System.Globalization;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>
/// A process that takes all locks of its group, again and again. It sends a line to <see cref="LockReceiver"/> when it
/// has acquired a lock, and one before it releases it. Each time it waits for the answer.
/// </summary>
internal static class LockInstance
{
    private const int Locks = 6;

    // Longer than most pauses, so that a process which does not notice the loss of a lock is found.
    private static readonly TimeSpan _holdMax = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan _ttl = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(250);

    // Half of the time by which a session ends before its lease.
    private static readonly TimeSpan _lateMin = TimeSpan.FromMilliseconds(500);
    private static readonly BootTimeProvider _time = new();

    /// <summary>Returns the command that the process executes.</summary>
    public static Command Command()
    {
        var endpoint = new Argument<string>("endpoint");
        var group = new Argument<string>("group");
        var command = new Command("instance", "A process that takes the locks of a group.") { endpoint, group };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(
            parsed.GetValue(endpoint) ?? string.Empty, parsed.GetValue(group) ?? string.Empty, cancellation));
        return command;
    }

    private static async Task<int> RunAsync(string endpoint, string group, CancellationToken cancellation)
    {
        await Console.Out.WriteLineAsync("started", cancellation);
        await using var services = new ServiceCollection()
            .AddEtcdClient(endpoint, options => options.SessionTtl = _ttl).AddSampanLocks().BuildServiceProvider();
        var locks = services.GetRequiredService<IDistributedLockProvider>();
        var answers = Enumerable.Range(0, Locks).ToDictionary(
            number => $"bench-{group}-{number}", _ => new SemaphoreSlim(0), StringComparer.Ordinal);
        var work = answers.Select(one => TakeAsync(locks, one.Key, one.Value, cancellation))
            .Append(ReportLateAsync(cancellation)).ToList();
        while (await Console.In.ReadLineAsync(cancellation) is { } name)
        {
            answers[name].Release();
        }

        return 0;
    }

    private static async Task TakeAsync(
        IDistributedLockProvider locks, string name, SemaphoreSlim answers, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                var handle = await locks.AcquireLockAsync(name, timeout: null, cancellation);
                await using (handle)
                {
                    await SendAsync("take");
                    var hold = new Prng((ulong)handle.GetFencingToken()).NextBelow(_holdMax);
                    await Task.Delay(hold, _time, handle.HandleLostToken)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    await SendAsync("give");
                }

                async Task SendAsync(string verb)
                {
                    await Console.Out.WriteLineAsync($"{verb} {name} {handle.GetFencingToken()} .", cancellation);
                    await answers.WaitAsync(cancellation);
                }
            }
            catch (EtcdException)
            {
                // The cluster is busy. The next attempt begins with a new key.
            }
        }
    }

    // A process that gets no processor time cannot notice that it has lost its locks, as if it was paused.
    private static async Task ReportLateAsync(CancellationToken cancellation)
    {
        var last = _time.GetTimestamp();
        while (true)
        {
            await Task.Delay(_tick, _time, cancellation);
            var elapsed = _time.GetElapsedTime(last);
            last = _time.GetTimestamp();
            if (elapsed > _tick + _lateMin)
            {
                await Console.Out.WriteLineAsync(
                    string.Create(CultureInfo.InvariantCulture, $"late {(long)elapsed.TotalMilliseconds} ."),
                    cancellation);
            }
        }
    }
}
