using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Uploads;

namespace Sampan.Queue.Hosting;

/// <summary>Proposes the parts of large batches. Each waits for its turn like an ordinary batch. Any thread.</summary>
internal sealed class LargeAppends(QueueStore store, BulkAdmission admission)
{
    private const int UnansweredMax = 8;

    private static readonly TimeSpan _busyPause = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the result of the append. It fails as <see cref="QueueStore.ProposeAsync"/> does.</summary>
    public async Task<PartitionResult> RunAsync(GroupId region, BatchUpload upload, CancellationToken cancellation)
    {
        var progressAt = store.Time.GetTimestamp();
        while (true)
        {
            var storedBytes = upload.StoredBytes;
            var failure = await ProposeSomeAsync(region, upload, cancellation).ConfigureAwait(false);
            if (upload.Result is { } result)
            {
                return result;
            }

            progressAt = upload.StoredBytes > storedBytes ? store.Time.GetTimestamp() : progressAt;
            if (failure is not null)
            {
                // If a busy log ended the upload, the producer's retry would only add to the load.
                if (failure is not { Code: RaftErrorCode.Busy, Outcome: RequestOutcome.NotApplied }
                    || store.Time.GetElapsedTime(progressAt) > store.Options.RequestTimeout)
                {
                    throw failure;
                }

                await Task.Delay(_busyPause, store.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    // Returns the last failure, because only the last part can have stored the batch.
    private async Task<RaftException?> ProposeSomeAsync(
        GroupId region, BatchUpload upload, CancellationToken cancellation)
    {
        var proposals = new List<Task<ReadOnlyMemory<byte>>>();
        foreach (var command in upload.Plan().Take(UnansweredMax))
        {
            // The next part asks for its turn when this one is queued, so the parts keep their order.
            var queued = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = admission.RunAsync(region, command.Length, async () =>
            {
                var proposal = store.ProposeAsync(region, command, cancellation).AsTask();
                proposals.Add(proposal);
                queued.SetResult();
                await ((Task)proposal).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return proposal.IsCompletedSuccessfully;
            });
            await queued.Task.ConfigureAwait(false);
        }

        RaftException? failure = null;
        foreach (var proposal in proposals)
        {
            try
            {
                upload.Accept((await proposal.ConfigureAwait(false)).Span);
            }
            catch (RaftException thrown)
            {
                failure = thrown;
            }
        }

        return failure;
    }
}
