using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Watches;

/// <summary>
/// Learns which keys of a range are stale, with one poll for each region (docs/internals/regions.md). One caller at
/// a time. Polls begin only within its calls, so a slow caller leaves at most one answer of each region in memory.
/// </summary>
/// <param name="router">Finds the regions.</param>
/// <param name="keys">The range.</param>
/// <param name="time">The clock.</param>
/// <param name="ended">Ends the open polls. The owner must cancel it.</param>
internal sealed class RangePolls(RegionRouter router, KeyRange keys, TimeProvider time, CancellationToken ended)
{
    // An answer has room for about 250 keys.
    private const int ManyKeys = 100, PausedRegionsMax = 8;

    private static readonly TimeSpan _pauseOfRegion = TimeSpan.FromMilliseconds(25);

    // Invariant: the pieces cover the range, in its order and without gaps.
    private readonly List<Piece> _pieces = [new(keys, default)];
    private bool _hasBegun;

    /// <summary>
    /// Waits until keys are stale, and returns their ranges. A linearizable read after this call includes all changes
    /// that no later call returns. The first call returns the whole range.
    /// </summary>
    /// <param name="isPaced">
    /// Whether a region that has just reported keys is polled again only after a pause, which saves calls under load.
    /// </param>
    public async Task<List<KeyRange>> NextAsync(bool isPaced = false)
    {
        var stale = new List<KeyRange>();
        while (stale.Count == 0 || _pieces.Exists(piece => piece.Cursor == default))
        {
            await Task.WhenAny(_pieces.Select(piece => piece.Poll ??= PollAsync(piece, isPaced))).ConfigureAwait(false);
            for (var i = 0; i < _pieces.Count; i++)
            {
                if (_pieces[i].Poll is { IsCompleted: true } poll)
                {
                    var answer = await poll.ConfigureAwait(false);
                    stale.AddRange(answer.Stale);
                    Accept(i, answer);
                }
            }

            JoinPieces();
        }

        var isFirst = !_hasBegun;
        _hasBegun = true;
        return isFirst ? [keys] : stale;
    }

    // A failure of a poll that no caller awaits must not count as unobserved.
    private static async Task ObserveAsync(Task poll) =>
        await poll.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void Accept(int position, in PollAnswer answer)
    {
        var polled = _pieces[position];
        var answered = polled.Keys;
        if (answer.Rest is { } rest)
        {
            answered = KeyRange.Between(answered.Start, rest.Start);
            _pieces.Insert(position + 1, new Piece(rest, polled.Cursor));
        }

        _pieces[position] = new Piece(answered, answer.Cursor)
        {
            IsConfirmed = true,
            ReportedKeys = _hasBegun ? answer.Stale.Count : 0,
        };
    }

    // Each chunk of a move leaves a piece. The earlier cursor repeats some changes, and skips none.
    private void JoinPieces()
    {
        for (var i = _pieces.Count - 1; i > 0; i--)
        {
            var (first, next) = (_pieces[i - 1], _pieces[i]);
            if (first.IsConfirmed && next.IsConfirmed && first.Cursor.Journal == next.Cursor.Journal)
            {
                var cursor = first.Cursor.Position < next.Cursor.Position ? first.Cursor : next.Cursor;
                _pieces[i - 1] = new Piece(first.Keys.Join(next.Keys), cursor) { IsConfirmed = true };
                _pieces.RemoveAt(i);
            }
        }
    }

    // Each region needs its own calls, so the pause grows with the number of regions. A long pause would let a region
    // with many changes fall behind.
    private TimeSpan PauseOf(Piece piece) => piece.ReportedKeys switch
    {
        0 => TimeSpan.Zero,
        >= ManyKeys => _pauseOfRegion,
        _ => _pauseOfRegion * Math.Min(_pieces.Count, PausedRegionsMax),
    };

    private Task<PollAnswer> PollAsync(Piece piece, bool isPaced)
    {
        var poll = SendAsync(new WatchPoll(piece.Keys, piece.Cursor), isPaced ? PauseOf(piece) : TimeSpan.Zero);
        _ = ObserveAsync(poll);
        return poll;
    }

    private async Task<PollAnswer> SendAsync(WatchPoll poll, TimeSpan pause)
    {
        await Task.Delay(pause, time, ended).ConfigureAwait(false);
        var answer = default(PollAnswer);
        var result = await router.SendAsync(poll.Keys.Start, poll, AskAsync, ReadConsistency.Linearizable, ended)
            .ConfigureAwait(false);
        KeyValueStore.RequireDone(result);
        return answer;

        async ValueTask<RegionResult> AskAsync(RegionClient region, WatchPoll sent, CancellationToken cancellation)
        {
            answer = await region.PollAsync(sent, cancellation).ConfigureAwait(false);
            return answer.Refusal.IsEmpty
                ? new RegionResult { Status = RegionStatus.Done }
                : RegionResult.TryDecode(answer.Refusal) ?? new RegionResult { Status = RegionStatus.Invalid };
        }
    }

    private sealed class Piece(KeyRange keys, WatchCursor cursor)
    {
        public KeyRange Keys => keys;

        public WatchCursor Cursor => cursor;

        // The rest of a piece has the cursor of a region that has just refused it, so it must not be joined again.
        public bool IsConfirmed { get; init; }

        // The size of the previous answer.
        public int ReportedKeys { get; init; }

        public Task<PollAnswer>? Poll { get; set; }
    }
}
