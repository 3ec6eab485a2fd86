using System.Collections.Concurrent;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Members;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>
/// Finds the stores of groups that this store is no member of, and sends requests to them
/// (docs/internals/embedding.md). Any thread.
/// </summary>
internal sealed class GroupRoutes(StoreHost host, TimeSpan requestTimeout)
{
    // A store can accept a request and then hang. So another store is asked in time.
    private const int AttemptsPerTimeout = 3;

    // Forgetting a route costs one question.
    private const int RoutesMax = 100_000;

    private readonly ConcurrentDictionary<GroupId, ulong[]> _known = new();

    /// <summary>The store that gets the next request for a group; 0 if none is known.</summary>
    public StoreId FirstOf(GroupId group) => new(_known.TryGetValue(group, out var stores) ? stores[0] : 0);

    /// <summary>Forgets the members of a group, after none of them has accepted a request.</summary>
    public void Forget(GroupId group) => _known.TryRemove(group, out _);

    /// <summary>
    /// Returns the members of a group; none if this store is one of them, or if no store has the group. Returns null if
    /// only a silent store may have it.
    /// </summary>
    public async ValueTask<ulong[]?> FindAsync(GroupId group, CancellationToken cancellation)
    {
        if (_known.TryGetValue(group, out var known))
        {
            return known;
        }

        // The first answer is enough, so a silent store delays nothing.
        var peers = host.Peers;
        var open = peers.Select(store => AskAsync(store, group)).ToList();
        var hasSilent = false;
        while (open.Count > 0)
        {
            var first = await Task.WhenAny(open).WaitAsync(cancellation).ConfigureAwait(false);
            open.Remove(first);
            var stores = await first.ConfigureAwait(false);
            hasSilent |= stores is null;
            if (stores is [_, ..])
            {
                return stores.Contains(host.Self.Value) ? [] : Remember(group, stores);
            }
        }

        return hasSilent ? null : [];
    }

    /// <summary>Sends a request to one store after the other, until one accepts it or may have applied it.</summary>
    public async Task<ForwardedAnswer> SendAsync(
        ulong[] stores, ForwardedRequest request, CancellationToken cancellation)
    {
        var size = request.Items.Max(item => item.Length);
        if (size > host.CommandBytesMax)
        {
            var reason = $"the request has {size} bytes; at most {host.CommandBytesMax} are allowed";
            return ForwardedAnswer.Of(RaftErrorCode.TooLarge, RequestOutcome.NotApplied, reason);
        }

        var message = request.Encode();
        var timeLimit = requestTimeout / Math.Min(stores.Length, AttemptsPerTimeout);
        var failures = new List<RaftException>();
        foreach (var store in stores)
        {
            var answer = await SendAsync(store, message, timeLimit, cancellation).ConfigureAwait(false);
            if (answer.Failure is not { } failure || !IsOfStore(failure))
            {
                return answer;
            }

            // The store goes last. If it has left the group, the other members may have changed too.
            if (failure.Code == RaftErrorCode.UnknownGroup)
            {
                _known.TryRemove(request.Group, out _);
            }
            else if (_known.TryGetValue(request.Group, out var known))
            {
                _known.TryUpdate(request.Group, [.. known.OrderBy(other => other == store)], known);
            }

            if (request.IsCommand && failure.Outcome == RequestOutcome.Unknown)
            {
                // The sender knows whether the command can be sent again.
                return ForwardedAnswer.Of(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, failure.Message);
            }

            failures.Add(failure);
        }

        _known.TryRemove(request.Group, out _);
        var stopped = failures.FindAll(failure => failure.Code == RaftErrorCode.Poisoned);
        return stopped.Count > failures.Count / 2
            ? ForwardedAnswer.Of(RaftErrorCode.Poisoned, RequestOutcome.NotApplied, stopped[0].Message)
            : ForwardedAnswer.Of(RaftErrorCode.ConnectionLost, RequestOutcome.NotApplied, failures[0].Message);
    }

    // Whether another store may accept the request.
    private static bool IsOfStore(RaftException failure) => failure.Code is RaftErrorCode.UnknownGroup
        or RaftErrorCode.NoLeader or RaftErrorCode.Unavailable or RaftErrorCode.ConnectionLost
        or RaftErrorCode.TimedOut or RaftErrorCode.Stopped or RaftErrorCode.Poisoned;

    private ulong[] Remember(GroupId group, ulong[] stores)
    {
        if (_known.Count >= RoutesMax)
        {
            _known.Clear();
        }

        return _known[group] = stores;
    }

    // Returns the members, beginning with the asked store; null if it is silent.
    private async Task<ulong[]?> AskAsync(ulong store, GroupId group)
    {
        var body = StoreQuestions.Encode(group.Value);
        var answers = await host.Questions
            .AskAsync([store], Question.Replica, body, ReplicaQuestions.TimeLimit, CancellationToken.None)
            .ConfigureAwait(false);
        return ReplicaAnswer.TryDecode(answers.GetValueOrDefault(store, [])) switch
        {
            null => null,

            // A replica that has not received a configuration does not know the members.
            { Voters.Count: 0 } => [],
            var replica => [.. replica.Stores.OrderBy(member => member != store)],
        };
    }

    private async Task<ForwardedAnswer> SendAsync(
        ulong store, byte[] message, TimeSpan timeLimit, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeLimit, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var read = await host.Store.AskAsync(new StoreId(store), message, either.Token).ConfigureAwait(false);
            return ForwardedAnswer.Decode(store, read.Answer);
        }
        catch (RaftException failure)
        {
            // The engine takes each question for a read, which has no effect.
            var isUnsent = failure.Code is RaftErrorCode.Unavailable or RaftErrorCode.Busy;
            return ForwardedAnswer.Of(
                failure.Code, isUnsent ? RequestOutcome.NotApplied : RequestOutcome.Unknown, failure.Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            var reason = $"store {store} has not answered within {timeLimit}";
            return ForwardedAnswer.Of(RaftErrorCode.TimedOut, RequestOutcome.Unknown, reason);
        }
    }
}
