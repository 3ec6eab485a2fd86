using Sampan.Json;

namespace Sampan.Guarding;

/// <summary>The state at a check entry.</summary>
/// <param name="Index">The index of the entry.</param>
/// <param name="LastIndex">The index of the last command or snapshot before it.</param>
/// <param name="CommandBytes">The size of all commands between the start and the entry.</param>
/// <param name="IsOwn">Whether this replica has proposed the entry, so that all earlier commands precede it.</param>
/// <param name="Digest">The digest; null while it is computed.</param>
internal sealed record StateCheck(ulong Index, ulong LastIndex, long CommandBytes, bool IsOwn, StateDigest? Digest);
