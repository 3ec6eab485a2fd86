using System.ComponentModel;
using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Streams;

namespace Sampan;

/// <summary>
/// A replicated state: proposes commands and reads. It works on every store of the group, leader or not, and can be
/// used by any thread. Commands and named queries also work on the other stores. It comes from dependency injection or
/// <see cref="SampanStore.Group{TState}"/>.
/// </summary>
/// <remarks>
/// Requests that find no leader are repeated until <see cref="SampanOptions.RequestTimeout"/>. Failures are
/// <see cref="RaftException"/>s, whose <see cref="RaftException.Outcome"/> says whether the command may still be
/// applied. Cancellation ends the wait, not the command.
/// <para>
/// The commands of a store that succeed take effect in the order of their calls, also if the caller awaits them later.
/// After an unknown outcome or a cancellation, the next command or linearizable read on this store first settles that
/// command: it has then taken effect, or never will.
/// </para>
/// </remarks>
public sealed class Group<TState>
    where TState : class, new()
{
    private const string ReadNeed = "A read with a function needs a replica. Add a query with Query<T>(name) and pass "
        + "it to ReadAsync, or read on one of those stores.";

    private const string WatchNeed = "A watch needs a replica. Watch on one of those stores, where Groups<T>.Find "
        + "returns the group, or repeat a named query.";

    private const string LeadNeed = "Only a voter can lead. Call LeadAsync on each of those stores, where "
        + "Groups<T>.Find returns the group.";

    private readonly GroupId _group;
    private readonly SampanStore _store;
    private readonly LocalChannel _channel;
    private readonly RoutedChannel _routed;
    private readonly StreamClient<TState> _client;
    private readonly RequestRetries _retries;
    private readonly RequestMeter _meter;
    private readonly CurrentTerm _term;
    private readonly SharedReads _reads;

    /// <summary>
    /// The only group of a store with this kind of state. Dependency injection uses it; other code calls
    /// <see cref="SampanStore.Group{TState}()"/>. Throws an <see cref="InvalidOperationException"/> if there is none.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Group(SampanStore store)
    {
        // All objects of a group share one stream, and so one order.
        var shared = store.Group<TState>();
        _group = shared._group;
        _store = store;
        _channel = shared._channel;
        _routed = shared._routed;
        _client = shared._client;
        _retries = shared._retries;
        _meter = shared._meter;
        _term = shared._term;
        _reads = shared._reads;
    }

    internal Group(GroupId group, SampanStore store, CommandSet<TState> commands)
    {
        _group = group;
        _store = store;
        _channel = new LocalChannel(group, store.Host) { Guards = store.Guards };
        _retries = new RequestRetries(store.Options.RequestTimeout, store.Time);
        _routed = new RoutedChannel(group, store.Host, _channel, store.Routes);
        var stream = new CommandStream(_routed, _retries, store.Host.Completions)
        {
            HasWaitingCallers = store.Host.HasWaitingCallers,
        };
        _client = new StreamClient<TState>(commands, stream);
        _meter = store.Meter;
        _term = new CurrentTerm();
        _reads = new SharedReads(
            run => SendReadAsync(run, ReadConsistency.Linearizable, CancellationToken.None),
            store.Host.Completions,
            store.Host.HasWaitingCallers);
    }

    /// <summary>
    /// The lower-level API of the group: members, transfer of leadership, snapshots, status. Throws a
    /// <see cref="RaftException"/> if this store has no replica of the group.
    /// </summary>
    public IRaftGroup Raft => _channel.Group;

    /// <summary>
    /// Replicates a command and returns its result. Then it is durable on a majority of the stores and applied on this
    /// one, if this store is a member. It is applied once, also if the leader fails meanwhile. Throws a
    /// <see cref="CommandException"/> if the command refuses itself.
    /// </summary>
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, CancellationToken cancellation = default) =>
        SendAsync(command, id: null, _term.Token, cancellation);

    /// <summary>
    /// Replicates a command that can be retried by any process. If the group remembers the ID, it returns the first
    /// result without applying the command. For a different command with that ID, this throws a
    /// <see cref="RaftException"/> with <see cref="RaftErrorCode.IdConflict"/>.
    /// </summary>
    // A call with the constant default means the cancellation.
    [OverloadResolutionPriority(-1)]
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, CommandId id, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        return SendAsync(command, id, _term.Token, cancellation);
    }

    /// <summary>
    /// Replicates a command of work for a leader (<see cref="LeadAsync"/>). It is refused, with the outcome
    /// <see cref="RequestOutcome.NotApplied"/>, if another leader was elected since this term began. Inside the work,
    /// commands have its term without this argument.
    /// </summary>
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, LeaderTerm term, CancellationToken cancellation = default) =>
        SendAsync(command, id: null, term.Token, cancellation);

    /// <summary>Replicates a command of work for a leader, which a later leader can retry with the same ID.</summary>
    [OverloadResolutionPriority(-1)]
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, CommandId id, LeaderTerm term, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        return SendAsync(command, id, term.Token, cancellation);
    }

    /// <summary>
    /// Reads the state on this store, after all commands that were completed before. The function runs while no command
    /// is applied; it must change nothing. The caller gets a copy of the objects that it returns.
    /// </summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        Func<TState, TResult> read, CancellationToken cancellation = default) =>
        ReadAsync(read, ReadConsistency.Linearizable, cancellation);

    /// <summary>
    /// The same with <see cref="ReadConsistency.Local"/>, which needs no other store: it sees the commands that were
    /// completed on this store, and perhaps not the latest of others.
    /// </summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        Func<TState, TResult> read, ReadConsistency consistency, CancellationToken cancellation = default) =>
        _meter.MeasureAsync(
            RequestMeter.Read,
            _group,
            (Group: this, Read: read, Consistency: consistency),
            static (request, ended) => request.Group.ReadOnceAsync(request.Read, request.Consistency, ended),
            cancellation);

    /// <summary>
    /// Reads the state with a query that the group declares, after all commands that were completed before. It also
    /// works on a store without a replica.
    /// </summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, CancellationToken cancellation = default) =>
        ReadAsync(query, ReadConsistency.Linearizable, cancellation);

    /// <summary>
    /// The same with <see cref="ReadConsistency.Local"/>: this store or any member answers from its own state, which
    /// may be old.
    /// </summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, ReadConsistency consistency, CancellationToken cancellation = default) =>
        _meter.MeasureAsync(
            RequestMeter.Read,
            _group,
            (_client, Query: query, Consistency: consistency),
            static (request, ended) => request._client.ReadAsync(request.Query, request.Consistency, ended),
            cancellation);

    /// <inheritdoc cref="SampanStore.SaveAsync(ulong, string, CancellationToken)"/>
    // Otherwise a call with the token `default` would be ambiguous.
    [OverloadResolutionPriority(1)]
    public Task SaveAsync(string path, CancellationToken cancellation = default) =>
        _store.SaveAsync(_group.Value, path, cancellation);

    /// <inheritdoc cref="SampanStore.SaveAsync(ulong, string, ReadConsistency, CancellationToken)"/>
    public Task SaveAsync(string path, ReadConsistency consistency, CancellationToken cancellation = default) =>
        _store.SaveAsync(_group.Value, path, consistency, cancellation);

    /// <summary>
    /// Asks all members, and returns the status of the group with <see cref="GroupStatus.Members"/>. It needs no
    /// leader, and waits up to two seconds for a silent member.
    /// </summary>
    public async Task<GroupStatus> InspectAsync(CancellationToken cancellation = default) =>
        await _store.Host.Replicas.InspectAsync(Raft.Status, cancellation).ConfigureAwait(false);

    /// <summary>
    /// Returns the status of the group on this store, and then each change of leader, term, members or failure. It ends
    /// when the store stops.
    /// </summary>
    public IAsyncEnumerable<GroupStatus> WatchAsync(CancellationToken cancellation = default) =>
        GroupWatch.RunAsync(_channel, _retries, cancellation);

    /// <summary>
    /// Returns a value of the state on this store, and then each new value. A slow caller skips to the newest value,
    /// and does not delay the group. It ends when the store stops or leaves the group, and throws a
    /// <see cref="RaftException"/> if the group fails.
    /// </summary>
    /// <param name="read">
    /// Runs like a read with <see cref="ReadConsistency.Local"/>. A value with the same contents as the previous one is
    /// skipped.
    /// </param>
    /// <param name="cancellation">Ends the watch with an <see cref="OperationCanceledException"/>.</param>
    public IAsyncEnumerable<TValue> WatchAsync<TValue>(
        Func<TState, TValue> read, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(read);
        return WatchStateAsync(read, cancellation);
    }

    /// <summary>
    /// Runs work while this store leads the group: once per term, after this store has applied all commands of earlier
    /// terms. Returns when <paramref name="stopping"/> is canceled and the work has ended; an exception of the work
    /// goes to the caller. After a request has failed for a passing reason, such as a time-out, the work begins again.
    /// </summary>
    /// <remarks>
    /// A paused process can believe that it still leads while another one does. So this group refuses the commands of
    /// the work after another leader was elected. Pass <see cref="LeaderTerm.Token"/> to every other service that the
    /// work changes, which refuses smaller tokens.
    /// </remarks>
    public async Task LeadAsync(Func<LeaderTerm, Task> work, CancellationToken stopping)
    {
        try
        {
            await _routed.RequireReplicaAsync(LeadNeed, stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return;
        }

        var repeated = LeaderWork.Repeated(term => _term.RunAsync(work, term), _group, _store.Host);
        await LeaderWork.RunAsync(_channel, _retries, repeated, stopping).ConfigureAwait(false);
    }

    /// <summary>
    /// Transfers the leadership to another store, and returns when that store leads. Throws a
    /// <see cref="RaftException"/> if it cannot lead, for example because it has no voter of the group.
    /// </summary>
    public async Task TransferLeadershipAsync(ulong store, CancellationToken cancellation = default)
    {
        var group = _channel.Group;
        var member = Array.Find(group.Status.Configuration.Members.ToArray(), member => member.Store.Value == store);
        if (member.Replica == ReplicaId.None)
        {
            throw new RaftException(
                RaftErrorCode.BadTarget,
                RequestOutcome.NotApplied,
                $"Store {store} cannot lead group {_group}, because it is not a member.");
        }

        await group.TransferLeadershipAsync(member.Replica, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Adds a voter on a store, which has started without data. Returns when it has caught up and votes. Other changes
    /// are in <see cref="MembershipChange"/>, for <see cref="IRaftGroup.ChangeMembershipAsync"/> of <see cref="Raft"/>.
    /// </summary>
    public Task AddMemberAsync(ulong store, CancellationToken cancellation = default) =>
        ChangeAsync(MembershipChange.AddVoter(new StoreId(store)), cancellation);

    /// <summary>
    /// Replaces the member on one store by a new voter on another one. With the same store twice, a store that lost its
    /// data gets a new member.
    /// </summary>
    public Task ReplaceMemberAsync(ulong store, ulong next, CancellationToken cancellation = default) =>
        ChangeAsync(MembershipChange.Replace(new StoreId(store), new StoreId(next)), cancellation);

    /// <summary>Removes the member on a store, which can stop afterwards.</summary>
    public Task RemoveMemberAsync(ulong store, CancellationToken cancellation = default) =>
        ChangeAsync(MembershipChange.Remove(new StoreId(store)), cancellation);

    private async IAsyncEnumerable<TValue> WatchStateAsync<TValue>(
        Func<TState, TValue> read, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await _routed.RequireReplicaAsync(WatchNeed, cancellation).ConfigureAwait(false);
        var patience = _store.Options.RequestTimeout;
        await foreach (var value in StateWatch<TState, TValue>
            .RunAsync(_channel, _retries, patience, read, cancellation).ConfigureAwait(false))
        {
            yield return value;
        }
    }

    private ValueTask<TResult> SendAsync<TResult>(
        ICommand<TState, TResult> command, CommandId? id, ulong? term, CancellationToken cancellation) =>
        _meter.MeasureAsync(
            RequestMeter.Propose,
            _group,
            (_client, Command: command, Id: id, Term: term),
            static (request, ended) => request._client.ProposeAsync(request.Command, request.Id, request.Term, ended),
            cancellation);

    // A change can take much longer than other requests, so only the wait for a leader has their time limit.
    private async Task ChangeAsync(MembershipChange change, CancellationToken cancellation)
    {
        for (var begin = _store.Time.GetTimestamp(); ; await _retries.WaitAsync(cancellation).ConfigureAwait(false))
        {
            try
            {
                await _channel.Group.ChangeMembershipAsync(change, cancellation).ConfigureAwait(false);
                return;
            }
            catch (RaftException failure) when (failure is { Code: RaftErrorCode.NoLeader, IsRetryable: true }
                && _store.Time.GetElapsedTime(begin) < _store.Options.RequestTimeout)
            {
                // A new group elects its first leader.
            }
        }
    }

    private ValueTask<TResult> ReadOnceAsync<TResult>(
        Func<TState, TResult> read, ReadConsistency consistency, CancellationToken cancellation)
    {
        var reader = new StateReader<TState, TResult>(read) { Copies = true };
        if (consistency != ReadConsistency.Linearizable || !_reads.IsWorthJoining)
        {
            return ReadAloneAsync(reader, consistency, cancellation);
        }

        var shared = new SharedRead<TState, TResult>(reader, cancellation);
        if (!shared.Task.IsCanceled)
        {
            _reads.Add(shared);
        }

        return new(shared.Task);
    }

    private async ValueTask<TResult> ReadAloneAsync<TResult>(
        StateReader<TState, TResult> reader, ReadConsistency consistency, CancellationToken cancellation)
    {
        await SendReadAsync(reader, consistency, cancellation).ConfigureAwait(false);
        return reader.Result;
    }

    private async Task SendReadAsync(IStateReader reader, ReadConsistency consistency, CancellationToken cancellation)
    {
        var attempts = _retries.Begin(
            consistency == ReadConsistency.Local ? RepeatedRequest.LocalRead : RepeatedRequest.Read, cancellation);
        try
        {
            while (true)
            {
                try
                {
                    if (!_routed.IsLocal)
                    {
                        await _routed.CheckReplicaAsync(ReadNeed, attempts.Token).ConfigureAwait(false);
                    }

                    if (consistency != ReadConsistency.Local && !_client.Stream.IsSettled)
                    {
                        await _client.Stream.SettleAsync(attempts.Token).ConfigureAwait(false);
                    }

                    await _channel.Admit(isCommand: false).ReadAsync(reader, consistency, attempts.Token)
                        .ConfigureAwait(false);
                    break;
                }
                catch (Exception failure) when (Attempts.Judges(failure))
                {
                    attempts = await attempts.RetryAsync(failure).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            attempts.End();
        }
    }
}
