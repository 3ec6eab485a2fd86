using Sampan.Base;
using Sampan.Robustness.Tests.Power;
using Sampan.TestClusters;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Queues;

/// <summary>
/// Tests that the queue loses and repeats nothing when the disks of one or all members lose their unsynced data under
/// <see cref="QueueClients"/>. SAMPAN_CUTS and SAMPAN_SEED work as in <see cref="PowerLossTests"/>.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Part", "power")]
public sealed class QueuePowerTests(ITestOutputHelper output)
{
    private const int DefaultCuts = 4;
    private const int CutsOfCluster = 20;

    private static readonly PowerFailurePoint[] _order =
    [
        PowerFailurePoint.Start, PowerFailurePoint.Checkpoint, PowerFailurePoint.Transfer, PowerFailurePoint.Writes,
        PowerFailurePoint.MessageFile, PowerFailurePoint.Compaction, PowerFailurePoint.Checkpoint,
    ];

    private readonly List<string> _cuts = [];
    private int _messages;
    private int _commits;

    [PowerFact("ext4")]
    [Trait("Level", "Nightly"), Trait("Part", "power")]
    public Task Messages_and_offsets_survive_power_cuts_on_ext4() => RunAsync("ext4");

    [PowerFact("xfs")]
    [Trait("Level", "Nightly"), Trait("Part", "power")]
    public Task Messages_and_offsets_survive_power_cuts_on_xfs() => RunAsync("xfs");

    private async Task RunAsync(string kind)
    {
        var cuts = RunSettings.Read("SAMPAN_CUTS", DefaultCuts);
        var seed = (ulong)RunSettings.Read("SAMPAN_SEED", 1);
        for (var cluster = 0; _cuts.Count < cuts; cluster++)
        {
            // A single member cannot get back what its disk has lost. It also makes a short run on XFS cheaper.
            var count = (cluster + (kind is "xfs" ? 1 : 0)) % 4 == 1 ? 1 : 3;
            var prng = new Prng(seed + (ulong)cluster);
            await LiveAsync(kind, count, Math.Min(CutsOfCluster, cuts - _cuts.Count), cuts > DefaultCuts, prng);
        }

        var counts = _cuts.Order(StringComparer.Ordinal).CountBy(name => name, StringComparer.Ordinal)
            .Select(pair => $"{pair.Key} {pair.Value}");
        output.WriteLine(
            $"{kind}: {cuts} power failures, {_messages} messages and {_commits} commits kept; "
            + string.Join(", ", counts));
    }

    private async Task LiveAsync(string kind, int count, int cuts, bool isLong, Prng prng)
    {
        using var room = new PowerDirectory();
        PowerDisk[] disks = [.. Enumerable.Range(0, count).Select(i => new PowerDisk(room, $"m{i}", kind))];
        using var cluster = new MemberCluster(
            [.. disks.Select(disk => Path.Combine(disk.Path, "data"))], QueueClients.FlagsOf);
        await using var clients = new QueueClients(cluster, prng.Next(), isLong);
        var power = new PowerCuts(cluster, disks, () => clients.History.Acknowledged, prng);
        cluster.Members.ForEach(member => member.Start());
        clients.Send();
        for (var cut = 0; cut < cuts; cut++)
        {
            _cuts.Add(await power.CutAsync(_order[cut % _order.Length]));
            await cluster.ReadyAsync([.. Enumerable.Range(0, count)]);
            await clients.MoreAsync(50);
            output.WriteLine($"{kind}, {count} stores: {_cuts[^1]}; {clients.History.Acknowledged} messages");
        }

        await clients.CheckAsync();
        await QueueFiles.AreCopiedAsync(cluster);
        QueueFiles.AssertNoDamage(cluster, hadPowerCuts: true);
        cluster.AssertNoUntoldFailure();
        Assert.True(disks.Any(disk => disk.Forgotten > 0), "no unsynced data was lost, so there was no power failure");
        _messages += clients.History.Acknowledged;
        _commits += clients.History.Commits;
    }
}
