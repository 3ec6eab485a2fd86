using System.Runtime.CompilerServices;
using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.GroupAccess;

/// <summary>
/// Passes requests to this store's replica of a group; if there is none, to a store that <see cref="GroupRange"/>
/// names. Before the store has started, they are refused.
/// </summary>
internal sealed class LocalChannel(GroupId group, StoreHost host) : IGroupChannel
{
    /// <summary>Decides whether the state of an application may be used; null for other groups.</summary>
    public StateGuards? Guards { get; init; }

    /// <summary>Whether the callers are outside the process, and can use another store.</summary>
    public bool IsRemote { get; init; }

    /// <summary>The replica. Throws a <see cref="RaftException"/> if there is none.</summary>
    public IRaftGroup Group => host.ReplicaOf(group)
        ?? throw new RaftException(
            RaftErrorCode.UnknownGroup,
            RequestOutcome.NotApplied,
            !host.IsOpen
                ? "The store has not started."
                : host.ExplainMissing(group)
                    ?? $"Group {group} has no replica on this store. The group was deleted or has not been created, or "
                    + "this store is not a member, and can then send only commands and named queries.")
        {
            // A remote caller can find the group on another store, if only this one has left it.
            IsFinal = host.Replicas.WasDeleted(group) || (Guards is not null && !IsRemote && host.IsOpen
                && host.Find(group)?.IsDynamic == true && (host.WasRemoved(group) || host.Replicas.HasLeft(group))),
        };

    /// <summary>Whether the store has stopped, so that it will get no replica.</summary>
    public bool IsClosed => host.Jobs.Stopping.IsCancellationRequested;

    /// <summary>Returns the replica for a request. Throws a <see cref="RaftException"/> if it does not serve.</summary>
    public IRaftGroup Admit(bool isCommand) => Guards?.ObjectionTo(group, isCommand) is not { } objection ? Group
        // After this code, a client asks its other endpoints, and does not wait for its time limit.
        : IsRemote && Guards.Find(group)?.Trust.Now.Trust.IsWrong == true
        ? throw new RaftException(RaftErrorCode.Poisoned, objection.Outcome, objection.Message)
        : throw objection;

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        if (term is null && FindOthers(out var stores) is { } groups)
        {
            var applied = await groups.SendThroughAsync(stores, group, command, isCommand: true, cancellation)
                .ConfigureAwait(false);
            return applied.Answer;
        }

        // A fence changes no state, and reads depend on it.
        var isFence = Guards is not null && RequestFormat.IsFence(command.Span);
        if (!isFence && NeedsFit)
        {
            command = Fit(command);
        }

        var raft = Admit(isCommand: !isFence);
        var proposal = term is { } only
            ? raft.ProposeAsync(command, only, cancellation)
            : raft.ProposeAsync(command, cancellation);
        return (await proposal.ConfigureAwait(false)).Result;
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ProposeAsync(CommandRun run)
    {
        var raft = FindOthers(out _) is null ? Admit(isCommand: true) : null;
        if (raft is not IRunProposer proposer)
        {
            await SingleCommands.ProposeAsync(this, run).ConfigureAwait(false);
            return;
        }

        if (NeedsFit)
        {
            Fit(run);
        }

        await proposer.ProposeAsync(run).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        if (FindOthers(out var stores) is { } groups)
        {
            return await groups.SendThroughAsync(stores, group, query, isCommand: false, cancellation)
                .ConfigureAwait(false);
        }

        var read = await Admit(isCommand: false).ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
        return read.View is IAnswer ? await host.Views.ReadAsync(read, cancellation).ConfigureAwait(false) : read;
    }

    /// <inheritdoc/>
    public ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation) =>
        host.Polls.PollAsync(group, poll, cancellation);

    // A caller outside the process can have other classes than this store.
    private bool NeedsFit => Guards is not null && (IsRemote || Guards.Shapes.HasOthers);

    private ReadOnlyMemory<byte> Fit(ReadOnlyMemory<byte> command) =>
        Guards is not null && host.Find(group)?.TypeOf(command.Span) is { } type
            ? Guards.Shapes.Fit(group, type, command, IsRemote)
            : command;

    // Throws if the run has commands that a member could not read, and names all of them.
    private void Fit(CommandRun run)
    {
        for (var i = 0; i < run.Commands.Length; i++)
        {
            try
            {
                run.Commands[i] = Fit(run.Commands[i]);
            }
            catch (RaftException refusal)
            {
                run.Refuse(i, refusal);
            }
        }

        run.ThrowIfRefused();
    }

    // Returns null if this store has a replica or cannot ask others.
    private IGroupDirectory? FindOthers(out IReadOnlyList<StoreId> stores)
    {
        stores = host.IsOpen && host.ReplicaOf(group) is null ? host.Find(group)?.StoresOf(group) ?? [] : [];
        return stores.Count > 0 ? host.Groups : null;
    }
}
