using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>Whether a member of a group is alive and up to date, as one store sees it.</summary>
/// <param name="Store">The store of the member.</param>
/// <param name="SinceContact">
/// The time since the last message from that store. Zero if it has just answered; null if no message has arrived since
/// the asking store started.
/// </param>
/// <param name="Lag">
/// The number of committed entries that the member has not applied. Null if it does not answer, or has no running
/// replica.
/// </param>
public sealed record MemberStatus(StoreId Store, TimeSpan? SinceContact, ulong? Lag);
