using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>
/// Admits commands with a <see cref="CommandId"/> when all members of their group can read them. Any thread.
/// </summary>
internal sealed class IdAdmission(StoreHost host)
{
    private static readonly TimeSpan _askingTimeMax = TimeSpan.FromMilliseconds(250);

    // Other commands wait while the members are asked. After a refusal, only the job finds out that it has ended. A
    // thread that sees this late asks once more.
    private bool _hasRefused;

    /// <summary>Returns why a group cannot take such commands now; null if it can.</summary>
    public async ValueTask<RaftException?> FindObstacleAsync(GuardedGroup group, IRaftGroup raft)
    {
        if (group.Trust.HasIds)
        {
            return null;
        }

        var members = raft.Status.Configuration;
        if (_hasRefused && host.Features.FindKnownObstacle(Feature.CommandIds, members, NameOf) is { } known)
        {
            return known;
        }

        await host.Features.RefreshAsync(members, Feature.CommandIds, CancellationToken.None)
            .WaitAsync(_askingTimeMax, host.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var obstacle = host.Features.FindKnownObstacle(Feature.CommandIds, members, NameOf);
        _hasRefused = obstacle is not null;
        return obstacle;
    }

    /// <summary>Asks the stores in advance, so that the first ID can also be used while one of them is down.</summary>
    public Task PrepareAsync(CancellationToken stopping) => Task.WhenAll(
        host.Peers.Union([host.Self.Value]).Chunk(Configuration.MembersMax)
            .Select(stores => host.Features.RefreshAsync(StoreHost.VotersOn(stores), Feature.CommandIds, stopping)));

    private static string NameOf(ulong store) => $"{store}";
}
