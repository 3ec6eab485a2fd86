using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Members;
using Sampan.Server.Options;

namespace Sampan.Server;

/// <summary>Collects the <see cref="StartFacts"/> of a member, and gives it the IDs with which it starts.</summary>
internal sealed class MemberStart(ServerOptions given, IFileSystem files, TimeProvider time, ILogger logger)
{
    /// <summary>Asks a simulated member; null for sockets.</summary>
    internal Func<ClusterMember, Task<Handshake?>>? AskAsync { get; init; }

    private string DataPath => Path.GetFullPath(given.DataPath);

    /// <summary>
    /// Returns the options to start with. Throws <see cref="ServerFailedException"/> with a message for the operator if
    /// the member must not start. Writes nothing.
    /// </summary>
    public async Task<ServerOptions> FitAsync(CancellationToken cancellation)
    {
        var stored = StoredStore.ReadIdentity(given.DataPath, files);
        var known = KnownMembers.Read(files, given.DataPath);
        var self = given.Self with { Id = stored?.Store.Value ?? 0 };
        var former = Array.Find(known, one => one.Id == self.Id) ?? self;
        var peers = Array.FindAll(known, one => one.Id != self.Id);
        var listed = given.Members.Where(one => one != given.Self).ToArray();
        var facts = new StartFacts
        {
            HasStore = stored is not null,
            HasMembers = known.Length > 0,
            IsNew = given.IsNewCluster,
            HasGivenIds = stored?.ClusterId == given.ClusterId && self == given.Self,
            IsOnlyFounder = stored?.ClusterId == ClusterMember.ClusterIdOf([self]),
            HasUnannouncedAddress = peers.Length > 0 && !former.HasAddressOf(self),
            IsRenamed = !string.Equals(former.Name, self.Name, StringComparison.Ordinal),
            ListsPeer = listed.Any(one => peers.Any(one.HasAddressOf)),
        };
        return facts.Decide() switch
        {
            StartPath.AsGiven => given,
            StartPath.Join => await new ClusterJoin(given, time, logger, AskAsync).JoinAsync(cancellation)
                .ConfigureAwait(false),
            StartPath.Resume => given with
            {
                IsNewCluster = false,
                JoinedClusterId = stored?.ClusterId,
                Self = self,

                // A founder also dials the other founders once, in case that they were recovered separately.
                Members = [self, .. peers.UnionBy(facts.HasGivenIds ? listed : [], one => one.Id)],
            },
            StartPath.RenamedCopy => throw RefuseCopy(former, $"is named {given.Name}"),
            StartPath.LoneCopy => throw RefuseCopy(former, "lists none of the other members in --initial-cluster"),
            _ => throw RefuseFounders(self),
        };
    }

    private ServerFailedException RefuseCopy(ClusterMember former, string sign) => new(
        $"The data directory {DataPath} belongs to the member {former}, but this node has the URL "
        + $"{ClusterMember.Text(given.Self.PeerUrl)}, and {sign}. A copy of a member would corrupt the original "
        + "cluster, so create a second cluster from a backup. To move the member, stop it, keep its name, and list "
        + "the present members. If all members have moved, write their new URLs into the file "
        + $"{KnownMembers.PathIn(DataPath)} of each.");

    private ServerFailedException RefuseFounders(ClusterMember self) => new(
        $"The data directory {DataPath} was created for member {self.Id:x} with another --initial-cluster or "
        + "--initial-cluster-token, and has no list of members yet. If its cluster has been in use, set "
        + "--initial-cluster-state to existing. If the first settings were wrong, stop all members, delete their data "
        + "directories, and start them again.");
}
