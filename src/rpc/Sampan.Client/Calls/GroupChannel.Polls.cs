using Google.Protobuf;
using Grpc.Core;
using Sampan.MultiRaft.Abstractions;
using Sampan.Watches;
using Sampan.Wire;

namespace Sampan.Calls;

/// <summary>Carries the polls of watches. Each has its own call, because it would delay the rest of a batch.</summary>
internal sealed partial class GroupChannel
{
    /// <inheritdoc/>
    public async ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation)
    {
        var response = await TryAllAsync(SendOnceAsync, hasEffect: false, isSufficient: null).ConfigureAwait(false);
        return PollAnswer.Decode(response.Answer.Memory);

        async Task<PollResponse> SendOnceAsync(StoreEndpoint endpoint)
        {
            var request = new PollRequest { Group = _group, Poll = UnsafeByteOperations.UnsafeWrap(poll.Encode()) };
            var limit = _attemptTimeout + poll.Wait;
            var begun = _time.GetTimestamp();
            try
            {
                return await SendAsync(
                    endpoint,
                    request,
                    static (endpoint, request, options) => endpoint.Client.PollAsync(request, options),
                    limit,
                    cancellation).ConfigureAwait(false);
            }
            catch (RaftException failure)
                when (failure.InnerException is RpcException { StatusCode: StatusCode.Unimplemented })
            {
                throw new RaftException(
                    RaftErrorCode.NoEndpoint,
                    RequestOutcome.NotApplied,
                    $"{endpoint.Address} has no watches: it runs an earlier release, or it is no Sampan gRPC endpoint.",
                    failure);
            }
            finally
            {
                // The caller's time limit has room for only one wait. A prompt refusal has not used it.
                poll = poll with { Waits = poll.Waits && _time.GetElapsedTime(begun) < _attemptTimeout / 4 };
            }
        }
    }
}
