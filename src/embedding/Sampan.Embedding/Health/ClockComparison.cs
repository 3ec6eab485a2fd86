using System.Buffers.Binary;
using Sampan.Composition;
using Sampan.Model;

namespace Sampan.Health;

/// <summary>
/// Sets the <see cref="StoreClock"/> to a time on which the system clocks of a majority agree. It asks the other stores
/// at the start, each minute, and at each check while the own system clock differs.
/// </summary>
internal sealed class ClockComparison(StoreHost host, StoreClock clock)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(1), _roundTripMax = TimeSpan.FromSeconds(1);

    private long? _comparedAt;
    private bool _wasWrong;

    /// <summary>Answers <see cref="Question.Clock"/>.</summary>
    public byte[] Answer() => StoreQuestions.Encode(writer => writer.Write(clock.SystemNow.UtcTicks));

    /// <summary>Compares the clocks if that is due. Without a majority that agrees, the clock is not set.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        if (!_wasWrong && clock.SystemError == TimeSpan.Zero
            && _comparedAt is { } last && clock.GetElapsedTime(last) < _interval)
        {
            return;
        }

        // The own clock comes first, so it is preferred.
        var largest = host.Groups?.List().Select(group => group.Status.Configuration).MaxBy(one => one.Members.Length);
        var stores = (largest?.Members.ToArray() ?? []).Select(member => member.Store).Distinct()
            .OrderByDescending(store => store == host.Store?.Identity.Store);
        var begun = clock.GetTimestamp();
        var times = await Task.WhenAll(stores.Select(store => ReadAsync(store, begun, stopping)))
            .ConfigureAwait(false);
        if (Array.Find(times, IsOfMajority) is { } agreed)
        {
            _comparedAt = begun;
            if (clock.Set(agreed, begun))
            {
                host.Events.OnRemark(
                    $"the clock has jumped ahead by {clock.RecentJump?.TotalSeconds:0} s, and most clocks of the "
                    + "cluster agree. If that time is wrong, keys and locks expire early");
            }
        }

        var error = clock.SystemError;
        if (error != TimeSpan.Zero && !_wasWrong)
        {
            host.Events.OnRemark(
                $"the system clock is {error.Duration().TotalSeconds:0} s {(error.Ticks > 0 ? "ahead" : "behind")}, "
                + "so it is ignored until most other clocks of the cluster agree with it");
        }

        _wasWrong = error != TimeSpan.Zero;

        bool IsOfMajority(DateTimeOffset? time) =>
            2 * times.Count(other => (other - time)?.Duration() <= StoreClock.Tolerance) > times.Length;
    }

    private async Task<DateTimeOffset?> ReadAsync(StoreId store, long begun, CancellationToken stopping)
    {
        if (store != host.Store?.Identity.Store && host.Transport?.IsConnected(store) != true)
        {
            return null;
        }

        var answers = await host.Questions.AskAsync([store.Value], Question.Clock, [], stopping).ConfigureAwait(false);
        if (!answers.TryGetValue(store.Value, out var answer) || clock.GetElapsedTime(begun) > _roundTripMax)
        {
            return null;
        }

        // An earlier release does not tell its time, and must not keep this store from a corrected clock.
        if (!BinaryPrimitives.TryReadInt64LittleEndian(answer, out var ticks))
        {
            return clock.SystemNow;
        }

        return ticks > 0 && ticks < DateTimeOffset.MaxValue.Ticks / 2 ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;
    }
}
