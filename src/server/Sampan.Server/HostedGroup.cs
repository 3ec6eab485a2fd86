using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Server;

/// <summary>
/// A group that each member of a cluster hosts: its state machine and the services that use it. The cluster creates the
/// group when all its voters run a program that has it. Its members are those of etcd's group, which etcd's API
/// changes, unless <see cref="CopiesMembers"/> is false.
/// </summary>
/// <remarks>
/// A member whose program lacks the group, for example after a downgrade, stores its log and applies nothing.
/// </remarks>
internal sealed record HostedGroup
{
    /// <summary>
    /// The ID of the group, equal on all members. Data directories contain it, so it must never be reused for another
    /// purpose.
    /// </summary>
    public required GroupId Id { get; init; }

    /// <summary>
    /// The last group of a range that begins with <see cref="Id"/>; the same if there is one group. The cluster creates
    /// the first one and copies its members. The program does this for the others, with <see cref="IGroupDirectory"/>.
    /// </summary>
    public GroupId Last { get => field == default ? Id : field; init; }

    /// <summary>
    /// Whether the cluster creates the group only when a service of a member has called
    /// <see cref="StoreHost.EnsureGroupAsync"/>.
    /// </summary>
    public bool IsOnDemand { get; init; }

    /// <summary>
    /// Whether the group keeps the members of etcd's group. Otherwise it only begins with them, and the program changes
    /// them.
    /// </summary>
    public bool CopiesMembers { get; init; } = true;

    /// <summary>Creates the state machines of this member. Called for these groups only.</summary>
    public required IStateMachineFactory Machines { get; init; }

    /// <summary>What the state machines share, such as a database. Disposed when the store has stopped.</summary>
    public IDisposable? Shared { get; init; }

    /// <summary>
    /// Builds the services, once, after the store started. The group may have no leader at this time:
    /// <see cref="GroupClient"/> waits for one.
    /// </summary>
    public Func<IGroupDirectory, IReadOnlyList<GrpcServiceDefinition>> BuildServices { get; init; } = _ => [];

    /// <summary>
    /// Runs in each term in which this store leads the group, after it has applied all commands of earlier terms. If
    /// null, nothing runs. It must end when it is canceled. It may end after another store became leader, so it must
    /// use linearizable reads to see the state, and proposals to change it.
    /// </summary>
    public Func<IGroupDirectory, CancellationToken, Task>? LeaderJob { get; init; }

    /// <summary>
    /// The kind of the group, if clients can use it by the service <c>Groups</c>. Null: only the program itself uses
    /// it.
    /// </summary>
    internal GroupRange? Kind { get; init; }

    /// <summary>
    /// Why this member cannot run these groups; null if it can. Its replicas are stopped, and the member continues.
    /// </summary>
    internal string? Problem { get; init; }
}
