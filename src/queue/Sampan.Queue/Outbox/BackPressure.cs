using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;

namespace Sampan.Queue.Outbox;

/// <summary>
/// Delays or refuses the messages of writes while the relay reports that too many wait. A report expires, so a relay
/// that has crashed or is cut off stops no write. Any thread.
/// </summary>
internal sealed class BackPressure(TimeProvider time)
{
    /// <summary>How long a member follows a report of the relay.</summary>
    public static readonly TimeSpan Validity = TimeSpan.FromSeconds(1);

    // A refusal must come before the caller's time limit, which would make the outcome unknown.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(1);

    private readonly ChangeSignal _changed = new();

    // Guards the fields below.
    private readonly Lock _gate = new();
    private (BacklogExcess Excess, long Since) _last = (BacklogExcess.None, 0);
    private (long Delayed, long Refused) _counts;

    /// <summary>The limits that apply while this member runs the relay.</summary>
    public BacklogLimits Limits { get; set; } = BacklogLimits.Default;

    /// <summary>How many messages this member has delayed, and how many it has refused.</summary>
    public (long Delayed, long Refused) Counts => Count(delayed: 0, refused: 0);

    private BacklogExcess Excess
    {
        get
        {
            lock (_gate)
            {
                return _last.Excess.IsNone || time.GetElapsedTime(_last.Since) < Validity
                    ? _last.Excess
                    : BacklogExcess.None;
            }
        }
    }

    /// <summary>Follows a report of the relay.</summary>
    public void Accept(BacklogExcess excess)
    {
        lock (_gate)
        {
            _last = (excess, time.GetTimestamp());
        }

        _changed.Raise();
    }

    /// <summary>Returns when the messages of a command may commit, or throws a <see cref="RaftException"/>.</summary>
    public async ValueTask AdmitAsync(List<OutboxMessage> messages, CancellationToken cancellation)
    {
        var excess = Excess;
        if (excess.IsNone)
        {
            return;
        }

        if (messages.Select(message => message.Topic).FirstOrDefault(excess.FullTopics.Contains) is { } topic)
        {
            // This can last for hours. After this code, a client sends its other writes separately.
            throw Refuse(
                messages,
                RaftErrorCode.NoSpace,
                $"too many messages of earlier writes wait for the topic {topic}: see `sampan status`");
        }

        Count(delayed: excess.IsRelayBehind ? messages.Count : 0, refused: 0);
        var begin = time.GetTimestamp();
        for (var next = _changed.Next; Excess.IsRelayBehind; next = _changed.Next)
        {
            if (time.GetElapsedTime(begin) >= _patience)
            {
                throw Refuse(messages, RaftErrorCode.Busy, "writes send messages faster than their topics store them");
            }

            await ChangeSignal.WaitAsync(next, Validity / 4, time, cancellation).ConfigureAwait(false);
        }
    }

    private RaftException Refuse(List<OutboxMessage> messages, RaftErrorCode code, string reason)
    {
        Count(delayed: 0, refused: messages.Count);
        return new(code, RequestOutcome.NotApplied, reason);
    }

    private (long Delayed, long Refused) Count(int delayed, int refused)
    {
        lock (_gate)
        {
            return _counts = (_counts.Delayed + delayed, _counts.Refused + refused);
        }
    }
}
