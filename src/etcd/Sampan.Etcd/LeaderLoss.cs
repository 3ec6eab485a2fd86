using Sampan.Grpc;

namespace Sampan.Etcd;

/// <summary>
/// Ends the streams of clients that require a leader after there was none for a while. Any thread.
/// </summary>
/// <remarks>
/// etcd also refuses a new stream if there is no leader at that moment, and its clients then end the watch. So there, a
/// client that loses its member can lose its watches during the election.
/// </remarks>
internal sealed class LeaderLoss
{
    // How often the leader is checked until its loss ends a stream.
    private const int Checks = 3;

    private readonly EtcdRequests _requests;
    private readonly TimeProvider _time;

    /// <summary>Creates it for the streams of a store.</summary>
    public LeaderLoss(EtcdRequests requests, TimeProvider time)
    {
        _requests = requests;
        _time = time;
    }

    /// <summary>Serves a stream that may be idle. It ends with an error if the client requires a leader.</summary>
    /// <param name="call">The call of the stream.</param>
    /// <param name="stop">Ends the read of the next request.</param>
    /// <param name="serve">Ends when its token is canceled.</param>
    public async Task ServeAsync(GrpcCall call, Action stop, Func<CancellationToken, Task> serve)
    {
        if (!EtcdRequests.NeedsLeader(call))
        {
            await serve(call.Cancellation).ConfigureAwait(false);
            return;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        Task[] tasks = [serve(ended.Token), WaitAsync(ended.Token)];
        var first = await Task.WhenAny(tasks).ConfigureAwait(false);
        stop();
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    /// <summary>Throws if there is no leader for a while. Otherwise waits until the stream ends.</summary>
    public async Task WaitAsync(CancellationToken ended)
    {
        using var timer = new PeriodicTimer(_requests.Options.LeaderLossTimeout / Checks, _time);
        for (var lost = 0; lost < Checks;)
        {
            await timer.WaitForNextTickAsync(ended).ConfigureAwait(false);

            // A member whose log does not advance knows the leader, but gets no events.
            lost = _requests.HasLeader && _requests.Options.FindDiversion(false) is null ? 0 : lost + 1;
        }

        throw EtcdErrors.NoLeader;
    }
}
