using System.Runtime.CompilerServices;
using Sampan.Grpc.Responses;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Regions;
using Sampan.Sessions;

namespace Sampan.Server.KeyValues;

/// <summary>Passes one request of a client to a group, within the <see cref="ClientLimits"/>.</summary>
internal sealed class ClientChannel(IGroupChannel group, ResponseLease response, WriteCaller caller, WriteGate gate)
    : IGroupChannel
{
    private readonly ClientLimits _limits = new(response, caller);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        var (values, isNew) = RegionDemands.OfCommand(command);
        await _limits.ExpectValuesAsync(values, cancellation).ConfigureAwait(false);
        using var ticket = isNew
            ? await _limits.EnterAsync(gate, command.Length, cancellation).ConfigureAwait(false)
            : null;
        var result = await group.ProposeAsync(command, term, cancellation).ConfigureAwait(false);
        ticket?.Succeed();
        if (values > 0 || result.Length > ResponseLease.SmallBytes)
        {
            response.Count(result.Length);
        }

        return result;
    }

    /// <inheritdoc/>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var read = await _limits.ReadAsync(
            RegionDemands.BytesOfQuery(query),
            async () => new StrongBox<ReadResult>(
                await group.ReadAsync(query, consistency, cancellation).ConfigureAwait(false)),
            static read => read.Value.Answer.Length,
            cancellation).ConfigureAwait(false);
        return read.Value;
    }
}
