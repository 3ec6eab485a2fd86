using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Routing;

namespace Sampan.Regions.Agents;

/// <summary>The job that sets the rules of <see cref="KeyValueOptions.Rules"/> after each start.</summary>
internal sealed class DeclaredRules(IReadOnlyList<PlacementRule> rules)
{
    // The zones of a new cluster are unknown until its stores have reported them.
    private const int SilentRefusalsMax = 5;

    private static readonly TimeSpan _delay = TimeSpan.FromSeconds(1);

    /// <summary>Returns when the cluster has accepted all rules.</summary>
    public Task SetAsync(StoreHost host, CancellationToken stopping)
    {
        var directory = new RegionDirectory(group => RegionChannel.Open(group, host), 5 * _delay, host.Time);
        return Task.WhenAll(rules.Select(async rule =>
        {
            for (var refusals = 0; ;)
            {
                try
                {
                    await directory.SetRuleAsync(rule, stopping).ConfigureAwait(false);
                    return;
                }
                catch (CommandException refusal)
                {
                    if (++refusals > SilentRefusalsMax)
                    {
                        host.Events.OnRemark($"the rule of {KeyText.Of(rule.Prefix)} is not set: {refusal.Message}");
                    }
                }
                catch (RaftException)
                {
                    // The placement group has no leader yet.
                }

                await Task.Delay(_delay * (refusals > SilentRefusalsMax ? 60 : 1), host.Time, stopping)
                    .ConfigureAwait(false);
            }
        }));
    }
}
