using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// A proposal of the current round, from a local client or forwarded by another store, with the payload of its entry,
/// and the only term in which it may be appended; null for any.
/// </summary>
internal readonly record struct RoundProposal(
    Origin Origin, ReadOnlyMemory<byte> Payload, PendingRequest? Local, ulong? Term = null)
{
    /// <summary>The payloads of a run, instead of <see cref="Payload"/>; null for a single proposal.</summary>
    public Memory<byte>[]? Run { get; init; }

    /// <summary>The number of its entries.</summary>
    public int Count => Run?.Length ?? 1;

    /// <summary>Returns the payload of one of its entries.</summary>
    public ReadOnlyMemory<byte> PayloadAt(int position) => Run is null ? Payload : Run[position];
}
