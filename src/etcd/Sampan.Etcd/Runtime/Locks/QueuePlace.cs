using Google.Protobuf;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Runtime.Locks;

/// <summary>The place of a lease in the queue of a lock or an election.</summary>
internal sealed class QueuePlace
{
    /// <summary>The keys of the queue have this prefix.</summary>
    public required ByteString Prefix { get; init; }

    /// <summary>The key of this place.</summary>
    public required ByteString Key { get; init; }

    /// <summary>The revision that created the key. It decides the order of the queue.</summary>
    public required long CreateRevision { get; init; }

    /// <summary>Whether this call created the key.</summary>
    public required bool IsNew { get; init; }

    /// <summary>Whether the place was the first when the call entered the queue.</summary>
    public required bool IsFirst { get; init; }

    /// <summary>The header of the response. At its revision, the place is the first.</summary>
    public required ResponseHeader Header { get; set; }
}
