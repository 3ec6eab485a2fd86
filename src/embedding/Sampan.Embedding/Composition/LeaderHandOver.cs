using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>Transfers the leadership of groups to other voters, so that no group waits for an election.</summary>
internal static class LeaderHandOver
{
    /// <summary>Returns when the transfers succeeded or failed, after this time at the latest.</summary>
    public static async Task RunAsync(
        IEnumerable<(IRaftGroup Group, ReplicaId Target)> transfers,
        TimeSpan timeLimit,
        StoreEvents events,
        TimeProvider time,
        CancellationToken cancellation)
    {
        var led = transfers.Where(one => one.Group.Status is { IsLeader: true, Configuration.Voters.Length: > 1 });
        using var limit = new CancellationTokenSource(timeLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        await Task.WhenAll(led.Select(one => TransferAsync(one.Group, one.Target, events, either.Token)))
            .ConfigureAwait(false);
    }

    private static async Task TransferAsync(
        IRaftGroup group, ReplicaId target, StoreEvents events, CancellationToken limit)
    {
        try
        {
            await group.TransferLeadershipAsync(target, limit).ConfigureAwait(false);
            events.OnHandedOver(group.Id);
        }
        catch (RaftException)
        {
            // No other store can lead now.
        }
        catch (OperationCanceledException)
        {
            // No other store took over in time.
        }
    }
}
