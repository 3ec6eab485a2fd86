using System.Runtime.CompilerServices;
using Sampan.Calls;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Streams;
using Sampan.Watches;
using Sampan.Wire;

namespace Sampan;

/// <summary>
/// The status, the members and the leader of a group on other machines. Any thread. It comes from
/// <see cref="SampanClient.Group(ulong)"/>. Failures are <see cref="RaftException"/>s.
/// </summary>
public sealed class RemoteGroup
{
    // Other stores do not report the end of an election, so the request is repeated until it succeeds.
    private static readonly TimeSpan _delay = TimeSpan.FromMilliseconds(100);

    private readonly GroupChannel _channel;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;

    internal RemoteGroup(GroupChannel channel, TimeSpan requestTimeout, TimeProvider time)
    {
        _channel = channel;
        _requestTimeout = requestTimeout;
        _time = time;
    }

    /// <summary>
    /// Returns the state of the group on one store, if possible its leader: the members, the leader, and how far the
    /// store is.
    /// </summary>
    public Task<GroupStatus> ReadStatusAsync(CancellationToken cancellation = default) =>
        _channel.ReadStatusAsync(asksMembers: false, cancellation);

    /// <summary>
    /// Returns the status with <see cref="GroupStatus.Members"/>, for which the store asks all members.
    /// </summary>
    public Task<GroupStatus> InspectAsync(CancellationToken cancellation = default) =>
        _channel.ReadStatusAsync(asksMembers: true, cancellation);

    /// <summary>
    /// Changes the members, for example with <c>MembershipChange.AddVoter(new StoreId(4))</c>. Returns when the change
    /// is complete. That takes long if a new store must first receive a large state; cancellation ends the wait, not
    /// the change. If the outcome of a failure is unknown, <see cref="ReadStatusAsync"/> shows whether it took effect.
    /// </summary>
    public Task ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation = default) =>
        ChangeAsync(ChangeRequests.Of(change), cancellation);

    /// <summary>
    /// Transfers the leadership to a store or, without one, to the most suitable one. Returns when it leads.
    /// </summary>
    public Task TransferLeadershipAsync(StoreId target = default, CancellationToken cancellation = default) =>
        ChangeAsync(ChangeRequests.OfTransfer(target), cancellation);

    /// <summary>
    /// Reads the current state of the group, as a file from which <c>sampan group restore</c> creates new stores:
    /// write all parts to it, in this order. The file is complete if the enumeration ends without an exception.
    /// </summary>
    // Otherwise a call with the token `default` would be ambiguous.
    [OverloadResolutionPriority(1)]
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(CancellationToken cancellation = default) =>
        ReadBackupAsync(ReadConsistency.Linearizable, cancellation);

    /// <summary>
    /// The same with a consistency. <see cref="ReadConsistency.Local"/> needs only one store, so the latest commands
    /// can be missing.
    /// </summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(
        ReadConsistency consistency, CancellationToken cancellation = default) =>
        _channel.ReadBackupAsync(hasMessages: false, consistency == ReadConsistency.Local, cancellation);

    /// <summary>Lets one store take a snapshot, and returns that store.</summary>
    internal async Task<ulong> TakeSnapshotAsync(CancellationToken cancellation) =>
        (await _channel.ChangeAsync(new() { Snapshot = true }, cancellation).ConfigureAwait(false)).Store;

    /// <summary>Ends a dispute in favor of the state of a store, which must be the endpoint.</summary>
    internal Task KeepStateAsync(ulong store, CancellationToken cancellation) =>
        _channel.ChangeAsync(new() { KeptStore = store }, cancellation);

    /// <summary>Readmits a store to all its groups, and returns their number.</summary>
    internal async Task<uint> ReadmitAsync(ulong store, CancellationToken cancellation) =>
        (await _channel.ChangeAsync(new() { ReadmittedStore = store }, cancellation).ConfigureAwait(false)).Groups;

    /// <summary>Moves all groups off a store, and returns their number.</summary>
    internal async Task<uint> DrainAsync(ulong store, ulong to, CancellationToken cancellation)
    {
        var request = new ChangeRequest { Drain = new() { Store = store, To = to } };
        return (await _channel.ChangeAsync(request, cancellation).ConfigureAwait(false)).Groups;
    }

    /// <summary>Lists the groups of an application on all its stores.</summary>
    internal async Task<GroupListing> ListAsync(CancellationToken cancellation)
    {
        var listed = await _channel.ListAsync(cancellation).ConfigureAwait(false);
        return new GroupListing([.. listed.Groups], [.. listed.SilentStores], listed.HasKeyValues);
    }

    /// <summary>For group 0, reads the file of <c>sampan backup</c>, with or without all messages.</summary>
    internal IAsyncEnumerable<ReadOnlyMemory<byte>> ReadClusterAsync(
        bool hasMessages, CancellationToken cancellation) =>
        _channel.ReadBackupAsync(hasMessages, isLocal: false, cancellation);

    /// <summary>For a region, reads all keys of the cluster with a prefix, as the parts of an export.</summary>
    internal IAsyncEnumerable<ReadOnlyMemory<byte>> ExportAsync(Bytes prefix, CancellationToken cancellation) =>
        _channel.ExportAsync(prefix, cancellation);

    /// <summary>Returns the answer to a linearizable query in the format of the group's state machine.</summary>
    internal async Task<ReadOnlyMemory<byte>> ReadAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        ReadResult read = default;
        await RetryAsync(
            async () => read = await _channel.ReadAsync(query, ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false),
            cancellation).ConfigureAwait(false);
        return read.Answer;
    }

    /// <summary>Sends a command in the format of the group's state machine. It must do no harm if repeated.</summary>
    internal async Task<ReadOnlyMemory<byte>> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> result = default;
        await RetryAsync(
            async () => result = await _channel.ProposeAsync(command, term: null, cancellation).ConfigureAwait(false),
            cancellation).ConfigureAwait(false);
        return result;
    }

    private Task ChangeAsync(ChangeRequest change, CancellationToken cancellation) =>
        RetryAsync(() => _channel.ChangeAsync(change, cancellation), cancellation);

    // Retries a request that had no effect, such as during an election or on a store that joins the group right now.
    private async Task RetryAsync(Func<Task> send, CancellationToken cancellation)
    {
        var begun = _time.GetTimestamp();
        while (true)
        {
            try
            {
                await send().ConfigureAwait(false);
                return;
            }
            catch (RaftException exception)
                when (IsWorthRepeating(exception) && _time.GetElapsedTime(begun) < _requestTimeout)
            {
                await Task.Delay(_delay, _time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private static bool IsWorthRepeating(RaftException exception) =>
        exception.IsRetryable || exception is { Code: RaftErrorCode.UnknownGroup, IsFinal: false };
}

/// <summary>
/// A replicated state on other machines: proposes commands and reads. It is thread-safe, and comes from
/// <see cref="SampanClient.Group{TState}"/>.
/// </summary>
/// <remarks>
/// A request goes to another store if one fails, until <see cref="SampanClientOptions.RequestTimeout"/>. Failures are
/// <see cref="RaftException"/>s, whose <see cref="RaftException.Outcome"/> says whether the command may still be
/// applied. Cancellation ends the wait, not the command.
/// <para>
/// The commands of a client that succeed take effect in the order of their calls, also if the caller awaits them later.
/// After an unknown outcome or a cancellation, the client's next command or linearizable read first settles that
/// command: it has then taken effect, or never will.
/// </para>
/// </remarks>
public sealed class RemoteGroup<TState>
    where TState : class, new()
{
    private readonly StreamClient<TState> _client;
    private readonly RemoteGroup _group;
    private readonly PollSender _polls;

    internal RemoteGroup(GroupChannel channel, CommandSet<TState> commands, TimeSpan requestTimeout, TimeProvider time)
    {
        Commands = commands;
        var stream = new CommandStream(channel, new RequestRetries(requestTimeout, time), new PoolCompletions());
        _client = new StreamClient<TState>(commands, stream);
        _group = new RemoteGroup(channel, requestTimeout, time);
        _polls = new PollSender(channel, requestTimeout, time);
    }

    internal CommandSet<TState> Commands { get; }

    /// <summary>
    /// Replicates a command and returns its result. Then it is durable on a majority of the stores. It is applied once,
    /// also if an answer is lost or the leader fails meanwhile. Throws a <see cref="CommandException"/> if the command
    /// refuses itself.
    /// </summary>
    public ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, CancellationToken cancellation = default) =>
        _client.ProposeAsync(command, id: null, term: null, cancellation);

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
        return _client.ProposeAsync(command, id, term: null, cancellation);
    }

    /// <summary>Reads the state, after all commands that were completed before.</summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, CancellationToken cancellation = default) =>
        _client.ReadAsync(query, ReadConsistency.Linearizable, cancellation);

    /// <summary>
    /// The same with <see cref="ReadConsistency.Local"/>: any store answers from its own state, which may be old, and
    /// needs no other store.
    /// </summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        IQuery<TState, TResult> query, ReadConsistency consistency, CancellationToken cancellation = default) =>
        _client.ReadAsync(query, consistency, cancellation);

    /// <summary>
    /// Returns the answer to a query, and then each new answer. A slow caller skips answers, but always gets the last
    /// one.
    /// </summary>
    /// <remarks>
    /// The watch continues through elections and changes of the members. It throws a <see cref="RaftException"/> if the
    /// group is unavailable for the request timeout. A new watch then begins with the present answer.
    /// </remarks>
    /// <param name="query">
    /// Runs as a linearizable read after commands. An answer with the same contents as the previous one is skipped.
    /// </param>
    /// <param name="cancellation">Ends the watch with an <see cref="OperationCanceledException"/>.</param>
    public IAsyncEnumerable<TResult> WatchAsync<TResult>(
        IQuery<TState, TResult> query, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        return _client.WatchAsync(query, _polls, cancellation);
    }

    /// <inheritdoc cref="RemoteGroup.ReadStatusAsync"/>
    public Task<GroupStatus> ReadStatusAsync(CancellationToken cancellation = default) =>
        _group.ReadStatusAsync(cancellation);

    /// <inheritdoc cref="RemoteGroup.InspectAsync"/>
    public Task<GroupStatus> InspectAsync(CancellationToken cancellation = default) =>
        _group.InspectAsync(cancellation);

    /// <inheritdoc cref="RemoteGroup.ChangeMembershipAsync"/>
    public Task ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation = default) =>
        _group.ChangeMembershipAsync(change, cancellation);

    /// <inheritdoc cref="RemoteGroup.ReadBackupAsync(CancellationToken)"/>
    // Otherwise a call with the token `default` would be ambiguous.
    [OverloadResolutionPriority(1)]
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(CancellationToken cancellation = default) =>
        _group.ReadBackupAsync(cancellation);

    /// <inheritdoc cref="RemoteGroup.ReadBackupAsync(ReadConsistency, CancellationToken)"/>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBackupAsync(
        ReadConsistency consistency, CancellationToken cancellation = default) =>
        _group.ReadBackupAsync(consistency, cancellation);

    /// <inheritdoc cref="RemoteGroup.TransferLeadershipAsync"/>
    public Task TransferLeadershipAsync(StoreId target = default, CancellationToken cancellation = default) =>
        _group.TransferLeadershipAsync(target, cancellation);
}
