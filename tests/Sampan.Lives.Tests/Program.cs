using System.Globalization;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;

namespace Sampan.Lives.Tests;

/// <summary>
/// The process of a <see cref="Simulator"/>. For a debugger, <c>members 43 1</c> runs one life with the seed 43.
/// </summary>
internal static class Program
{
    public static Action<World> ScenarioOf(string kind) => kind switch
    {
        "members" => Lifetime.Run,
        "survivors" => LostMajority.Run,
        "ledger" => Ledger.Run,
        "outbox" => Members.Outbox.Run,
        "handlers" => Handlers.Shop.Run,
        "sagas" => Sagas.Marketplace.Run,
        "watches" => Watches.WatchedWrites.Run,
        "deployments" => Deployments.Deployer.Run,
        "releases" => Deployments.Maintainer.Run,
        "disk" => Operator.RunOnDisk,
        _ => Operator.Run,
    };

    private static int Main(string[] arguments)
    {
        CapturedPool.Capture();
        if (arguments is not [var kind, var first, var count])
        {
            Simulator.Serve();
            return 0;
        }

        var failures = 0;
        foreach (var seed in Enumerable.Range(Parse(first), Parse(count)))
        {
            var outcome = World.Run((ulong)seed, ScenarioOf(kind));
            Console.WriteLine(outcome.Failure ?? $"Seed {seed} passes: {outcome.Events} events, hash {outcome.Hash:x}");
            Console.Error.WriteLine(outcome.Failure is not null || count is "1" ? outcome.Details : null);
            failures += outcome.Failure is null ? 0 : 1;
        }

        return Math.Min(failures, 1);

        static int Parse(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }
}
