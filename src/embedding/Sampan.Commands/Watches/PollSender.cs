using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Watches;

/// <summary>Sends polls to one group, and retries them. The wait of a poll is not a part of its time limit.</summary>
internal sealed class PollSender(IGroupChannel channel, TimeSpan requestTimeout, TimeProvider time)
{
    private readonly RequestRetries _retries = new(requestTimeout + WatchPoll.WaitMax, time);

    /// <summary>Returns the answer of the leader, or throws a <see cref="RaftException"/>.</summary>
    public ValueTask<PollAnswer> SendAsync(WatchPoll poll, CancellationToken cancellation)
    {
        return _retries.SendAsync(channel, RepeatedRequest.Read, SendOnceAsync, cancellation);

        ValueTask<PollAnswer> SendOnceAsync(IGroupChannel group, CancellationToken limit)
        {
            // The time limit has room for only one wait.
            var attempt = poll;
            poll = poll with { Waits = false };
            return group.PollAsync(attempt, limit);
        }
    }
}
