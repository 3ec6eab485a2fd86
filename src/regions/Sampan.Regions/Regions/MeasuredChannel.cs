using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.Regions;

/// <summary>Reports the outcome and the duration of each request that it passes to a region.</summary>
internal sealed class MeasuredChannel(IGroupChannel channel, Action<RegionRequest> report, TimeProvider time)
    : IGroupChannel
{
    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation) =>
        MeasureAsync(time.GetTimestamp(), channel.ProposeAsync(command, term, cancellation), command, isWrite: true);

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        MeasureAsync(time.GetTimestamp(), channel.ReadAsync(query, consistency, cancellation), query, isWrite: false);

    /// <summary>A poll is not measured, because it waits on purpose.</summary>
    public ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation) =>
        channel.PollAsync(poll, cancellation);

    private async ValueTask<TResult> MeasureAsync<TResult>(
        long begun, ValueTask<TResult> request, ReadOnlyMemory<byte> bytes, bool isWrite)
    {
        string? failure = null;
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            failure = RegionRequest.LabelOf(exception);
            throw;
        }
        catch (OperationCanceledException)
        {
            failure = RegionRequest.Timeout;
            throw;
        }
        finally
        {
            var ended = new RegionRequest(isWrite, failure, time.GetElapsedTime(begun));
            for (var left = BatchFormat.CountOf(bytes, isWrite); left > 0; left--)
            {
                report(ended);
            }
        }
    }
}
