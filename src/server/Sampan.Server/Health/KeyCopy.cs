using Sampan.Model;

namespace Sampan.Server.Health;

/// <summary>
/// A member's replica of a region of keys that may be damaged, has stopped, or has no leader. A repair needs this to
/// choose its source.
/// </summary>
/// <param name="Group">The region.</param>
/// <param name="LastIndex">The end of its log.</param>
/// <param name="MayBeDamaged">Whether other members cannot rely on its keys.</param>
internal readonly record struct KeyCopy(GroupId Group, ulong LastIndex, bool MayBeDamaged);
