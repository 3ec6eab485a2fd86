namespace Sampan.Model;

/// <summary>
/// A command that is not in the log yet. <paramref name="TimeTicks"/> is the proposer's wall clock (see
/// <see cref="Entry.TimeTicks"/>). The core raises it if the log already has a later time.
/// </summary>
internal readonly record struct Proposal(ReadOnlyMemory<byte> Payload, long TimeTicks);
