using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Routing;

/// <summary>Connects a client with the regions. Any thread.</summary>
internal interface IRegionDirectory
{
    /// <summary>Returns a channel to a region, which need not exist.</summary>
    IGroupChannel Open(GroupId region);

    /// <summary>
    /// Reads all regions, or those that have changed since the previous call. Throws a <see cref="RaftException"/> if
    /// no store answers.
    /// </summary>
    Task<IReadOnlyCollection<RegionRoute>> ReadRoutesAsync(
        bool wantsAll, ReadConsistency consistency, CancellationToken cancellation);

    /// <summary>
    /// Asks for the highest revision before imports raised all revisions; null if there was none since the last loss.
    /// Throws a <see cref="RaftException"/> if no store answers.
    /// </summary>
    Task<ulong?> ReadSequenceFloorAsync(CancellationToken cancellation) => Task.FromResult<ulong?>(null);

    /// <summary>Runs work after the work that is waiting now, and never within this call.</summary>
    void Post(ICompletion work);

    /// <summary>Runs code that begins requests, which then share calls to the stores if possible.</summary>
    void SendTogether(Action send) => send();

    /// <summary>Returns bits that no other client can guess, for the IDs of a client's writes.</summary>
    UInt128 DrawBits() => BitConverter.ToUInt128(RandomNumberGenerator.GetBytes(16));

    /// <summary>Sets a rule. Throws a <see cref="CommandException"/> if it does not fit the cluster.</summary>
    Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation);
}
