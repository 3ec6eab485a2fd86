using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Consumers;

/// <summary>Keeps room for new consumer groups during one term. Only expiry deletes offsets. Any thread.</summary>
/// <remarks>
/// The <see cref="HandlerGroups"/> stay until an administrator deletes them, because the retention waits for them.
/// The command that deletes a group also deletes its offsets, so no commit may come between the check and the command:
/// <list type="number">
/// <item>A group is marked only while none of its commits is in progress. Its next commits must be retried.</item>
/// <item>A read after the mark therefore sees all acknowledged commits.</item>
/// <item>The mark stays until the deletion is proposed, so later commits follow it in the log.</item>
/// </list>
/// </remarks>
internal sealed class GroupCapacity(
    CoordinatorTerm term, CatalogAccess catalog, IQueueEvents events, TimeSpan retention)
{
    private const int KeptGroups = ConsumerLimits.GroupsMax / 2;
    private const int DeletionsMax = 100;
    private const int QuietChecksMax = 30;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    // Guards the two collections. The list has a name once for each commit in progress.
    private readonly Lock _gate = new();
    private readonly List<string> _committing = [];
    private readonly HashSet<string> _marked = new(StringComparer.Ordinal);

    /// <summary>Deletes unused groups while more than half of the limit is used, until the term ends.</summary>
    public async Task RunAsync(TimeProvider time, CancellationToken ended)
    {
        var (last, quiet) = ((0, 0), 0);
        while (true)
        {
            await Task.Delay(_interval, time, ended).ConfigureAwait(false);
            var (stored, live) = (catalog.Use.Groups.Used, term.Call((coordinator, _) => coordinator.Count));
            if (Math.Max(stored, live) > KeptGroups && ((stored, live) != last || ++quiet >= QuietChecksMax))
            {
                (last, quiet) = ((stored, live), 0);
                await SweepAsync(KeptGroups, ended).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Deletes the oldest groups without members and offsets, while more than so many groups exist.</summary>
    public async Task SweepAsync(int kept, CancellationToken ended)
    {
        try
        {
            // The CLI deletes groups in the catalog without telling the coordinator.
            var idle = term.Call((coordinator, _) => coordinator.ListIdle());
            var deleted = await ReadAsync(table => idle.Where(one => table.Find(one.Name) is null).ToList(), ended)
                .ConfigureAwait(false);
            term.Change((coordinator, _) => deleted.ForEach(one => coordinator.Forget(one.Name, one.Revision)));

            var unused = await catalog.ReadAsync(
                state => ListDeletable(state, group => group.IsUnused())
                    .Take(state.Consumers.Groups.Count - kept).ToArray(),
                ReadConsistency.Local,
                ended).ConfigureAwait(false);
            foreach (var names in unused.Chunk(DeletionsMax))
            {
                await DeleteAsync(names, group => group.IsUnused(), ifExpired: false, ended).ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            // A later check continues.
        }
    }

    /// <summary>Deletes the groups that have had no member and no commit for the retention time.</summary>
    public async Task ExpireAsync(DateTimeOffset now, CancellationToken ended)
    {
        try
        {
            var expired = await catalog
                .ReadAsync(state => ListDeletable(state, IsDue).ToArray(), ReadConsistency.Local, ended)
                .ConfigureAwait(false);
            foreach (var names in expired.Chunk(DeletionsMax))
            {
                // All releases apply the command, so its own check is always for seven days.
                await DeleteAsync(names, IsDue, retention >= ConsumerLimits.IdleTimeMax, ended).ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            // A later check continues.
        }

        bool IsDue(ConsumerGroup group) => group.HasExpired(now, retention);
    }

    /// <summary>Stores offsets if there is room. Throws a <see cref="RaftException"/> if the proposal fails.</summary>
    public async Task<(ConsumerError Error, ConsumerError[] Outcomes)> CommitAsync(
        string group, ICommand<Catalog.CatalogState, ConsumerError[]> command, CancellationToken cancellation)
    {
        if (catalog.Use is { IsNearlyFull: true } use
            && await ReadAsync(table => use.ObjectionToCommit(table, group), cancellation).ConfigureAwait(false)
                is { } objection)
        {
            Report(objection);
            return (ConsumerError.InvalidCommitOffsetSize, []);
        }

        lock (_gate)
        {
            if (_marked.Contains(group))
            {
                return (ConsumerError.CoordinatorNotAvailable, []);
            }

            _committing.Add(group);
        }

        try
        {
            var outcomes = await term.ProposeAsync(command, cancellation).ConfigureAwait(false);
            if (Array.IndexOf(outcomes, ConsumerError.InvalidCommitOffsetSize) >= 0)
            {
                var (groups, offsets, texts) = catalog.Use;
                Report($"the cluster has {groups.Used} of {groups.Max} consumer groups, {offsets.Used} of "
                    + $"{offsets.Max} offsets, and {texts.Used} of {texts.Max} characters of offset metadata");
            }

            return (ConsumerError.None, outcomes);
        }
        finally
        {
            lock (_gate)
            {
                _committing.Remove(group);
            }
        }

        void Report(string reason) =>
            events.OnGroupEvent(new(ConsumerGroupEventKind.CommitRefused, group, Consumer: null, reason));
    }

    // The list begins with the group that was used longest ago.
    private static IEnumerable<string> ListDeletable(Catalog.CatalogState state, Func<ConsumerGroup, bool> isDue)
    {
        var handlers = HandlerGroups.FindTopics(state);
        return state.Consumers.Groups.Where(pair => isDue(pair.Value) && !handlers.Contains(pair.Key))
            .OrderBy(pair => pair.Value.UsedAt).Select(pair => pair.Key);
    }

    private async Task DeleteAsync(
        string[] names, Func<ConsumerGroup, bool> isDue, bool ifExpired, CancellationToken ended)
    {
        string[] marked;
        lock (_gate)
        {
            marked = [.. names.Except(_committing, StringComparer.Ordinal).Where(_marked.Add)];
        }

        try
        {
            var unused = await ReadAsync(
                table => Array.FindAll(marked, name => table.Find(name) is { } group && isDue(group)), ended)
                .ConfigureAwait(false);
            await Task.WhenAll(unused.Select(name => term.DeleteAsync(new DeleteConsumerGroup(name, ifExpired), ended)))
                .ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _marked.ExceptWith(marked);
            }
        }
    }

    // The leader has applied each command that it has acknowledged, and a former leader cannot propose.
    private ValueTask<TResult> ReadAsync<TResult>(
        Func<ConsumerGroupTable, TResult> read, CancellationToken cancellation) =>
        catalog.ReadAsync(state => read(state.Consumers), ReadConsistency.Local, cancellation);
}
