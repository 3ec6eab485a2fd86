using Sampan.Base;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A consumer group in the memory of the coordinator, with the requests of the classic protocol.</summary>
internal interface ILiveGroup
{
    /// <summary>What the group is doing.</summary>
    GroupPhase Phase { get; }

    /// <summary>The revision of the latest membership that was loaded or given to the catalog.</summary>
    long Revision { get; }

    /// <summary>The highest revision that the catalog is known to have applied.</summary>
    long SavedRevision { get; }

    /// <summary>Whether no consumer is a member or about to become one.</summary>
    bool IsIdle { get; }

    /// <summary>The size of the members, for the limits.</summary>
    long Bytes { get; }

    /// <summary>Returns the present members, whether or not the catalog has them.</summary>
    Membership ToMembership();

    /// <summary>Returns the member with this ID, or null.</summary>
    Consumer? FindConsumer(string id);

    /// <summary>Handles JoinGroup. All consumer groups together may grow by <paramref name="freeBytes"/>.</summary>
    void Join(long ticket, JoinRequest request, string newId, long freeBytes, Instant now);

    /// <summary>Handles SyncGroup.</summary>
    void Sync(long ticket, SyncRequest request, long freeBytes, Instant now);

    /// <summary>Handles LeaveGroup.</summary>
    void Leave(long ticket, MemberClaim claim, Instant now);

    /// <summary>Handles Heartbeat.</summary>
    ConsumerError Heartbeat(MemberClaim claim, Instant now);

    /// <summary>Decides whether a caller may propose offsets.</summary>
    ConsumerError CheckCommit(MemberClaim claim, Instant now);

    /// <summary>Removes members that are silent or too slow.</summary>
    void Tick(Instant now);

    /// <summary>Continues after the catalog has stored a revision or a later one.</summary>
    void Saved(long revision, Instant now);
}
