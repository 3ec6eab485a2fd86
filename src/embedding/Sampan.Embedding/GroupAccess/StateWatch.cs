using System.Runtime.CompilerServices;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>
/// Follows a value of a state. It reads only when the caller asks for the next value, so nothing queues up for a slow
/// caller.
/// </summary>
internal sealed class StateWatch<TState, TValue>(
    LocalChannel channel, RequestRetries retries, TimeSpan patience, Func<TState, TValue> select)
    where TState : class, new()
{
    // Completes when the group may have stopped, after which its state machine would never report a change.
    private Task _statusChange = Task.CompletedTask;
    private bool _hasRead;

    /// <summary>Returns the value and its changes, until the store stops or leaves the group.</summary>
    public static async IAsyncEnumerable<TValue> RunAsync(
        LocalChannel channel,
        RequestRetries retries,
        TimeSpan patience,
        Func<TState, TValue> select,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var watch = new StateWatch<TState, TValue>(channel, retries, patience, select);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            TValue[] last = [];
            while (await watch.ReadAsync(ended.Token).ConfigureAwait(false) is { } read)
            {
                if (last is not [var previous] || !ResultComparison.AreEqual(previous, read.Result))
                {
                    // The caller may change its value.
                    last = [ResultCopy.Of<TState, TValue>(read.Result, read: null)];
                    yield return read.Result;
                }

                await Task.WhenAny(read.NextChange, watch._statusChange).ConfigureAwait(false);
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
        }
    }

    // The next read reports why the wait has ended.
    private static async Task WaitForStatusAsync(IRaftGroup group, CancellationToken cancellation)
    {
        Task change = group.WaitForChangeAsync(group.Status, cancellation).AsTask();
        await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<StateReader<TState, TValue>?> ReadAsync(CancellationToken cancellation)
    {
        // A readmission deletes the replica, and creates another one soon.
        for (var begin = retries.Time.GetTimestamp(); ;)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                var group = channel.Group;
                _statusChange = _statusChange.IsCompleted ? WaitForStatusAsync(group, cancellation) : _statusChange;
                var reader = new StateReader<TState, TValue>(select) { IsWatching = true, Copies = true };
                await group.ReadAsync(reader, ReadConsistency.Local, cancellation).ConfigureAwait(false);
                _hasRead = true;
                return reader;
            }
            catch (RaftException exception) when (exception.Code == RaftErrorCode.Stopped || channel.IsClosed
                || (exception.Code == RaftErrorCode.UnknownGroup
                    && (exception.IsFinal || (_hasRead && retries.Time.GetElapsedTime(begin) > patience))))
            {
                return null;
            }
            catch (RaftException exception) when (exception.Code is RaftErrorCode.UnknownGroup
                or RaftErrorCode.Unavailable or RaftErrorCode.Busy or RaftErrorCode.TimedOut or RaftErrorCode.NoLeader)
            {
                // The store has no state of the group yet, or is overloaded.
                await retries.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }
}
