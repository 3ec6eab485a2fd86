using System.Collections.Immutable;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Regions.Protocol;

namespace Sampan.Routing;

/// <summary>
/// The gate of a remote client's writes (docs/internals/rpc.md). Its excess would otherwise wait in the network,
/// where no member can refuse it, and where it times out with an unknown outcome. Any thread.
/// </summary>
internal sealed class OwnWrites(TimeSpan requestTimeout, TimeProvider time)
{
    // A write across regions passes the gates of members twice.
    private const int TargetMilliseconds = 150;

    // Writes take turns by their first key, so that those of a busy key do not delay all other writes.
    private static readonly ImmutableArray<string> _lines = [.. "0123456789abcdef".Select(digit => $"{digit}")];

    // The waiting writes are the application's own memory.
    private readonly WriteGate _gate = new(new WaitingMemory(long.MaxValue), time, TargetMilliseconds);

    /// <summary>Waits until a write may begin, or throws a <see cref="RaftException"/>.</summary>
    public async ValueTask<WriteTicket?> EnterAsync(WriteOperation[] writes, CancellationToken cancellation)
    {
        var bytes = 0;
        foreach (var write in writes)
        {
            bytes += write.Key.Length + write.Operand.Length + write.Value.Length;
        }

        var line = _lines[writes is [var first, ..] ? (int)(Hash64.Join(0, first.Key.Span) % (ulong)_lines.Length) : 0];
        return await _gate.EnterAsync(new(line, requestTimeout), bytes, cancellation).ConfigureAwait(false)
            ?? throw new RaftException(
                RaftErrorCode.Busy,
                RequestOutcome.NotApplied,
                "The write was not sent, because too many earlier writes of this client wait for the cluster. It is "
                + "overloaded or unavailable.");
    }
}
