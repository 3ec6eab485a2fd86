using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Consumers;

/// <summary>
/// Runs a <see cref="ConsumerCoordinator"/> during one term of the catalog's leader: it gives it the time, proposes its
/// commands, and delivers its answers. Any thread.
/// </summary>
internal sealed class CoordinatorTerm
{
    private static readonly TimeSpan _tickInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _expiryInterval = TimeSpan.FromMinutes(10);

    private readonly CatalogAccess _catalog;
    private readonly LeaderTerm _term;
    private readonly IQueueEvents _events;
    private readonly TimeProvider _time;
    private readonly long _startTimestamp;

    // Guards the coordinator and all fields below.
    private readonly Lock _gate = new();
    private readonly ConsumerCoordinator _coordinator;
    private readonly Dictionary<long, TaskCompletionSource<ConsumerAnswer>> _waiting = [];
    private readonly List<Task> _saving = [];
    private long _lastTicket;

    /// <summary>Continues with the stored memberships.</summary>
    public CoordinatorTerm(
        CatalogAccess catalog,
        LeaderTerm term,
        KeyValuePair<string, Membership>[] stored,
        QueueStoreOptions options,
        TimeProvider time)
    {
        _catalog = catalog;
        _term = term;
        _events = options.Events;
        _time = time;
        _startTimestamp = time.GetTimestamp();

        // The term alone would repeat member IDs after the cluster was restored from a backup.
        var run = ((ulong)time.GetUtcNow().ToUnixTimeMilliseconds() << 16) | (term.Token & 0xFFFF);
        _coordinator = new ConsumerCoordinator(stored, run, Instant.Zero);
        Capacity = new GroupCapacity(this, catalog, options.Events, options.GroupRetention);
    }

    /// <summary>Admits commits, and deletes unused groups.</summary>
    public GroupCapacity Capacity { get; }

    /// <summary>Whether this member has learned that the term is over.</summary>
    public bool HasEnded => _term.Ended.IsCancellationRequested;

    /// <summary>Lets sessions and consumer groups expire, until the term ends.</summary>
    /// <remarks>It returns when the catalog has had more losses than these, which can end memberships.</remarks>
    public Task RunAsync(long losses) =>
        TickAsync(Task.WhenAny(ExpireGroupsAsync(), Capacity.RunAsync(_time, _term.Ended)).Unwrap(), losses);

    /// <summary>Calls the coordinator for a request that does not wait.</summary>
    public TResult Call<TResult>(Func<ConsumerCoordinator, Instant, TResult> call)
    {
        lock (_gate)
        {
            _coordinator.View = _catalog.View;
            var result = call(_coordinator, new Instant(_time.GetElapsedTime(_startTimestamp).Ticks));
            var output = _coordinator.Output;
            foreach (var answer in output.Answers)
            {
                _waiting[answer.Ticket].SetResult(answer);
                _waiting.Remove(answer.Ticket);
            }

            _saving.AddRange(output.Saves.Select(SaveAsync));
            output.Events.ForEach(_events.OnGroupEvent);
            output.Events.Clear();
            output.Answers.Clear();
            output.Saves.Clear();
            return result;
        }
    }

    /// <summary>Calls the coordinator with a ticket, and waits for the answer or the end of the term.</summary>
    public async Task<ConsumerAnswer> AskAsync(
        Action<ConsumerCoordinator, long, Instant> ask, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<ConsumerAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Change((coordinator, now) =>
        {
            _waiting.Add(++_lastTicket, answer);
            ask(coordinator, _lastTicket, now);
        });
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _term.Ended);
        try
        {
            return await answer.Task.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (HasEnded)
        {
            return new ConsumerAnswer(0, ConsumerError.NotCoordinator);
        }
    }

    /// <summary>
    /// Proposes a command that is applied only in this term, so a former coordinator cannot change anything. Throws a
    /// <see cref="RaftException"/> if it fails.
    /// </summary>
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<Catalog.CatalogState, TResult> command, CancellationToken cancellation) =>
        _catalog.ProposeAsync(command, _term.Token, cancellation);

    /// <summary>Deletes a consumer group that has no members.</summary>
    public async Task<ConsumerError> DeleteAsync(DeleteConsumerGroup command, CancellationToken cancellation)
    {
        if (Call((coordinator, _) => coordinator.GetPhase(command.Group)) != GroupPhase.Empty)
        {
            return ConsumerError.NonEmptyGroup;
        }

        try
        {
            var deletion = await ProposeAsync(command, cancellation).ConfigureAwait(false);
            Change((coordinator, _) => coordinator.Forget(command.Group, deletion.Revision));
            return deletion.Error;
        }
        catch (RaftException)
        {
            return ConsumerError.CoordinatorNotAvailable;
        }
    }

    /// <summary>Like <see cref="Call"/>, without a result.</summary>
    public void Change(Action<ConsumerCoordinator, Instant> change) => Call((coordinator, now) =>
    {
        change(coordinator, now);
        return true;
    });

    // Awaits the other tasks when they have ended, so that an unexpected exception ends the job and is logged.
    private async Task TickAsync(Task expiring, long losses)
    {
        while (!expiring.IsCompleted)
        {
            await Task.Delay(_tickInterval, _time, _term.Ended).ConfigureAwait(false);
            if (_catalog.View.Losses > losses)
            {
                return;
            }

            var ended = Call((coordinator, now) =>
            {
                coordinator.Tick(now);
                var completed = _saving.Where(task => task.IsCompleted).ToHashSet();
                _saving.RemoveAll(completed.Contains);
                return completed;
            });
            await Task.WhenAll(ended).ConfigureAwait(false);
        }

        await expiring.ConfigureAwait(false);
    }

    private async Task ExpireGroupsAsync()
    {
        while (true)
        {
            // The retention gets this time to delete what an expired group has read. Without the group, these messages
            // would stay as if they had never had a reader.
            var before = _time.GetUtcNow();
            await Task.Delay(_expiryInterval, _time, _term.Ended).ConfigureAwait(false);
            await Capacity.ExpireAsync(before, _term.Ended).ConfigureAwait(false);
        }
    }

    // The command can be applied twice without harm, so an unknown outcome is retried like any other failure.
    private async Task SaveAsync(SaveMembership save)
    {
        // The caller holds the lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        do
        {
            try
            {
                await ProposeAsync(save.ToProposal(), _term.Ended).ConfigureAwait(false);
                Change((coordinator, now) => coordinator.Saved(save, now));
                return;
            }
            catch (RaftException)
            {
                await Task.Delay(_tickInterval, _time, _term.Ended).ConfigureAwait(false);
            }
        }
        while (Call((coordinator, _) => coordinator.IsLatest(save)));
    }
}
