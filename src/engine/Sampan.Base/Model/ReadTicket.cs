namespace Sampan.Model;

/// <summary>
/// Identifies a read: the term of the replica that created it, and a counter that never repeats in its process run
/// (D2).
/// </summary>
internal readonly record struct ReadTicket(ulong Term, ulong Counter);
