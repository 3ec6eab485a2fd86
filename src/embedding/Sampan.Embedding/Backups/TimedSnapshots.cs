using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Backups;

/// <summary>Takes the snapshots of <see cref="SampanOptions.SnapshotInterval"/>. One job uses it.</summary>
internal sealed class TimedSnapshots(StoreHost host, Log log)
{
    /// <summary>
    /// Takes a snapshot of each of the application's groups, one after the other. The engine takes none of a group
    /// whose newest snapshot is current.
    /// </summary>
    public async Task TakeAsync(CancellationToken stopping)
    {
        foreach (var group in host.Groups.List().Where(group => host.Find(group.Id)?.IsOfApplication == true))
        {
            if (group.Status is not { AppliedIndex: > 0, Failure: null })
            {
                continue;
            }

            try
            {
                await group.TakeSnapshotAsync(stopping).ConfigureAwait(false);
            }
            catch (RaftException failure)
            {
                log.StateProblem(group.Id.Value, $"No snapshot was taken: {failure.Message}", null);
            }
        }
    }
}
