using Google.Protobuf;
using Sampan.Etcd.Runtime.Locks;

namespace Sampan.Simulation.Workloads;

/// <summary>What a client has in the queue of a lock or an election: a call that waits, or the first place.</summary>
internal sealed class QueueUser(ByteString queue, long lease, QueueCall call)
{
    /// <summary>The name of the queue.</summary>
    public ByteString Queue => queue;

    /// <summary>The lease.</summary>
    public long Lease => lease;

    /// <summary>The call that entered the queue.</summary>
    public QueueCall Call => call;

    /// <summary>The first place; null while the client waits.</summary>
    public QueuePlace? Place { get; set; }

    /// <summary>The call that leaves the queue; null if there is none.</summary>
    public QueueCall? Leaving { get; set; }
}
