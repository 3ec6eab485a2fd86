using System.Collections.Concurrent;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// Runs the jobs that the <see cref="StateGuard{TState}"/> of each group needs: it proposes the reload entries, and
/// compares the replicas. Any thread.
/// </summary>
internal sealed class StateGuards
{
    private const int ParallelGroups = 16;

    private static readonly TimeSpan _reloadPause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<GroupId, GuardedGroup> _groups = new();
    private readonly StoreHost _host;
    private readonly SampanOptions _options;
    private readonly Log _log;
    private readonly ReplicaComparison _comparison;

    /// <summary>Creates it for a store that has not started.</summary>
    public StateGuards(StoreHost host, SampanOptions options, Log log)
    {
        _host = host;
        _options = options;
        _log = log;
        _comparison = new ReplicaComparison(host.Questions);
        host.Questions.Answer(
            Question.State,
            reader => ReplicaComparison.Answer(reader, group => _groups.GetValueOrDefault(group)?.Latest.Check));
    }

    /// <summary>Is raised while the history of a group is long.</summary>
    public ChangeSignal ReloadWanted { get; } = new();

    /// <summary>The <see cref="GuardedGroup.Problem"/> of each group that has one, the worst first.</summary>
    public IEnumerable<(string Text, bool IsOutvoted)> Problems => All.Select(group => group.Problem)
        .OfType<(string Text, bool IsOutvoted)>().OrderByDescending(problem => problem.IsOutvoted);

    private IEnumerable<GuardedGroup> All => _groups.Select(entry => entry.Value);

    /// <summary>What happens if JSON loses a part of a request or a result.</summary>
    public LossPolicy Losses => new(Warn, _options.HasDefaults03);

    /// <summary>Creates the guard of a new state machine.</summary>
    public StateGuard<TState> Add<TState>(GroupId group, CommandSet<TState> commands)
        where TState : class, new() =>
        new(commands, _groups[group] = new GuardedGroup(group, this), _host.Time) { IsStrict = _options.Strict };

    /// <summary>Forgets a deleted state machine.</summary>
    public void Remove(GroupId group) => _groups.TryRemove(group, out _);

    /// <summary>Logs a problem.</summary>
    public void Report(GroupId group, string problem) => _log.StateProblem(group.Value, problem);

    /// <summary>Logs a problem of a command or a result.</summary>
    public void Warn(string problem) => _log.StoreWarning(problem);

    /// <summary>Declares the jobs.</summary>
    public StoreJob[] DeclareJobs() =>
    [
        StoreJob.Every(_options.ElectionTimeout, "compare the states", CompareAllAsync),
        new("reload the states", ReloadAllAsync) { NextChange = () => ReloadWanted.Next },
    ];

    private async Task ReloadAllAsync(CancellationToken stopping)
    {
        await RunAsync(All.Where(group => group.Latest.Need != ReloadNeed.None), ReloadAsync, stopping)
            .ConfigureAwait(false);
        await Task.Delay(_reloadPause, _host.Time, stopping).ConfigureAwait(false);
    }

    private async Task CompareAllAsync(CancellationToken stopping)
    {
        var open = All.Select(group => (Group: group, Due: group.BeginRound()))
            .Where(one => one.Due != default).ToArray();
        await RunAsync(
            open.Where(one => one.Due.BecameQuiet).Select(one => one.Group),
            (_, raft, limit) => raft.ReadAsync(new Checker(), ReadConsistency.Local, limit).AsTask(),
            stopping).ConfigureAwait(false);
        await RunAsync(
            open.Select(one => one.Group),
            (group, raft, _) => _comparison.CompareAsync(group, OthersOf(raft), stopping),
            stopping).ConfigureAwait(false);
    }

    // An earlier release ignores the entry, so its dictionaries would get another order than those of the others.
    private async Task ReloadAsync(GuardedGroup group, IRaftGroup raft, CancellationToken limit)
    {
        if (raft.Status is not { IsLeader: true, Term: var term })
        {
            return;
        }

        var canReload = await _comparison.CanReloadAsync(OthersOf(raft), limit).ConfigureAwait(false);
        var (check, need) = group.Latest;
        if (need != ReloadNeed.None && (canReload ?? need == ReloadNeed.Overdue))
        {
            // A loss is accepted only after it was reported.
            var entry = RequestFormat.EncodeReload(check?.Problem is null ? ReloadNeed.Due : need);
            await raft.ProposeAsync(entry, term, limit).ConfigureAwait(false);
        }
    }

    private ulong[] OthersOf(IRaftGroup group) =>
        [.. group.Status.Configuration.Members.ToArray().Select(member => member.Store.Value).Except([_options.Store])];

    private async Task RunAsync(
        IEnumerable<GuardedGroup> groups,
        Func<GuardedGroup, IRaftGroup, CancellationToken, Task> step,
        CancellationToken stopping)
    {
        foreach (var some in groups.Chunk(ParallelGroups))
        {
            using var limit = new CancellationTokenSource(20 * _host.Disk.Interval, _host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            try
            {
                await Task.WhenAll(some.Select(group => _host.ReplicaOf(group.Id) is { } raft
                    ? step(group, raft, either.Token)
                    : Task.CompletedTask)).ConfigureAwait(false);
            }
            catch (RaftException)
            {
                // The group has stopped, or has another leader. Its next command causes another attempt.
            }
            catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
            {
                // A group without a majority must not delay the other groups.
            }
        }
    }

    private sealed class Checker : IStateReader
    {
        public void Read(IStateMachine machine, LogId applied) => ((IGuardedMachine)machine).CheckIfSmall();
    }
}
