using Sampan.Model;

namespace Sampan.Server.Damage;

/// <summary>
/// A file or folder in which <see cref="FileCheckJob"/> has found damage. A snapshot has a group.
/// </summary>
internal readonly record struct DamagedPath(DamageKind Kind, string Path, GroupId Group = default);
