namespace Sampan.Sessions;

/// <summary>What an entry says about the <see cref="CommandId"/> of its command.</summary>
/// <param name="Id">The bytes of the ID, each as one character.</param>
/// <param name="RetentionTicks">How long the group remembers the result.</param>
/// <param name="Hash">Identifies the content of the command; see <see cref="Json.CommandHash"/>.</param>
internal readonly record struct IdClaim(string Id, long RetentionTicks, UInt128 Hash);
