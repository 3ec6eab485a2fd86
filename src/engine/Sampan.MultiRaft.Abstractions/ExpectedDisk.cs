using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>Names the incarnation that a group has committed for a store, without revealing it.</summary>
/// <param name="Store">The store; default if no group of the sender has committed its incarnation.</param>
/// <param name="Group">The group.</param>
/// <param name="Proof">A digest of the incarnation, like <see cref="Handshake.Acquaintance"/>.</param>
internal readonly record struct ExpectedDisk(StoreId Store, GroupId Group, ulong Proof);
