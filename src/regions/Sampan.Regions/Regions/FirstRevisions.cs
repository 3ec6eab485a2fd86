using System.Collections.Concurrent;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;

namespace Sampan.Regions;

/// <summary>
/// Lets revisions begin at the time if the cluster was restored or recovered before it had keys. The lost cluster may
/// have had some later. Any thread.
/// </summary>
internal sealed class FirstRevisions
{
    private readonly ConcurrentDictionary<GroupId, bool> _begun = new();

    /// <summary>Whether the cluster was restored or recovered.</summary>
    public Func<bool> FollowsLoss { private get; set; } = () => false;

    /// <summary>Precedes each request of a client to a region. Throws a <see cref="RaftException"/>.</summary>
    public async ValueTask EnsureAsync(
        GroupId region, LocalChannel channel, TimeProvider time, CancellationToken cancellation)
    {
        if (!FollowsLoss() || _begun.ContainsKey(region))
        {
            return;
        }

        var read = await channel.ReadAsync(RegionFormat.Describe(), ReadConsistency.Linearizable, cancellation)
            .ConfigureAwait(false);
        if (RegionResult.TryDecode(read.Answer)?.Region is not { Range: not null } report)
        {
            return;
        }

        if (report.Revision == 0)
        {
            var raise = RevisionRaise.Encode((ulong)ClockNumbers.Above(0, time.GetUtcNow().UtcTicks));
            await channel.ProposeAsync(raise, term: null, cancellation).ConfigureAwait(false);
        }

        _begun[region] = true;
    }
}
