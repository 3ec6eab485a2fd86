namespace Sampan.Server.Damage;

/// <summary>A file or folder in which <see cref="FileCheckJob"/> has found damage.</summary>
internal readonly record struct DamagedPath(DamageKind Kind, string Path);
