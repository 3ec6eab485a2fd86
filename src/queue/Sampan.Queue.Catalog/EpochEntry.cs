namespace Sampan.Queue.Catalog;

/// <summary>A life of a partition: the time since it was created, restored, recovered or rescued.</summary>
/// <param name="Epoch">The leader epoch of its messages, and the lowest one of its leaders.</param>
/// <param name="Offset">Where it begins, or <see cref="AfterJump"/>.</param>
/// <param name="Term">The Raft term of the region at its beginning.</param>
internal sealed record EpochEntry(int Epoch, long Offset, ulong Term)
{
    /// <summary>The offset of a life that reuses no offset, so that all positions of consumers stay valid.</summary>
    public const long AfterJump = long.MaxValue;
}
