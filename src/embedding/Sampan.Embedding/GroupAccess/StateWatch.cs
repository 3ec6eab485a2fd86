using System.Collections;
using System.Runtime.CompilerServices;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>
/// Follows a value of a state. It reads only when the caller asks for the next value, so nothing queues up for a slow
/// caller.
/// </summary>
internal sealed class StateWatch<TState, TValue>(
    LocalChannel channel, RequestRetries retries, Func<TState, TValue> select)
    where TState : class, new()
{
    private const int DepthMax = 16;

    // Completes when the group may have stopped, after which its state machine would never report a change.
    private Task _statusChange = Task.CompletedTask;
    private bool _hasRead;

    /// <summary>Returns the value and its changes, until the store stops or deletes its replica.</summary>
    public static async IAsyncEnumerable<TValue> RunAsync(
        LocalChannel channel,
        RequestRetries retries,
        Func<TState, TValue> select,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var watch = new StateWatch<TState, TValue>(channel, retries, select);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            StateReader<TState, TValue>? last = null;
            while (await watch.ReadAsync(ended.Token).ConfigureAwait(false) is { } read)
            {
                if (last is null || !AreEqual(last.Result, read.Result))
                {
                    last = read;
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

    private static bool AreEqual(TValue one, TValue other) => EqualityComparer<TValue>.Default.Equals(one, other)
        || HaveEqualElements((one, other), depth: 0);

    private static bool HaveEqualElements((object? One, object? Other) pair, int depth) => pair switch
    {
        _ when depth > DepthMax || JsonContract.IsUnset(pair.One) || JsonContract.IsUnset(pair.Other) => false,
        (IDictionary one, IDictionary other) =>
            HaveEqualElements((one.Keys, other.Keys), depth) && HaveEqualElements((one.Values, other.Values), depth),
        (IEnumerable one and not string, IEnumerable other) => one.Cast<object>().SequenceEqual(
            other.Cast<object>(),
            EqualityComparer<object>.Create((first, second) => Equals(first, second)
                || (HasOnlyElements(first?.GetType()) && HaveEqualElements((first, second), depth + 1)))),
        _ => false,
    };

    // Other sequences may have more than their elements, such as the key of a grouping.
    private static bool HasOnlyElements(Type? type) =>
        type is { IsArray: true } or { Namespace: "System.Collections.Generic" or "System.Collections.Immutable" };

    // The next read reports why the wait has ended.
    private static async Task WaitForStatusAsync(IRaftGroup group, CancellationToken cancellation)
    {
        Task change = group.WaitForChangeAsync(group.Status, cancellation).AsTask();
        await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<StateReader<TState, TValue>?> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                var group = channel.Group;
                _statusChange = _statusChange.IsCompleted ? WaitForStatusAsync(group, cancellation) : _statusChange;
                var reader = new StateReader<TState, TValue>(select) { IsWatching = true };
                await group.ReadAsync(reader, ReadConsistency.Local, cancellation).ConfigureAwait(false);
                _hasRead = true;
                return reader;
            }
            catch (RaftException exception) when (exception.Code == RaftErrorCode.Stopped || channel.IsClosed
                || (_hasRead && exception.Code == RaftErrorCode.UnknownGroup))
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
