using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>Moves all groups of the application off a store (docs/internals/embedding.md). Any thread.</summary>
internal sealed class StoreDrain
{
    private readonly StoreHost _host;
    private readonly StoreSummaries _summaries;
    private readonly GroupPresence _presence;
    private readonly MemberChanges _changes;

    /// <summary>Creates it for a store that has not started.</summary>
    public StoreDrain(StoreHost host, SampanOptions options, StoreSummaries summaries, GroupPresence presence)
    {
        _host = host;
        _summaries = summaries;
        _presence = presence;
        _changes = new MemberChanges(host, options);
        host.Questions.AnswerLater(Question.Drain, _ => summaries.Mark.SetAsync());
        host.Questions.AnswerLater(Question.Move, reader =>
        {
            var group = new GroupId(reader.UInt64());
            var store = new StoreId(reader.UInt64());
            var next = new StoreId(reader.UInt64());
            return _changes.AnswerAsync(group, members => ChangeOf(members, store, next));
        });
    }

    /// <summary>Returns the number of moved groups. Throws a <see cref="RaftException"/> if any stays.</summary>
    /// <param name="store">The store.</param>
    /// <param name="preferred">The store that gets each group that it does not have; 0 for none.</param>
    /// <param name="cancellation">Ends the call after the changes that have begun.</param>
    public async Task<int> RunAsync(ulong store, ulong preferred, CancellationToken cancellation)
    {
        if (store == 0 || store == preferred)
        {
            throw Refuse($"The store is {store}; it must be above 0, and differ from the store that gets its groups.");
        }

        await _host.Questions.AskAsync([store], Question.Drain, [], ReplicaQuestions.TimeLimit, cancellation)
            .ConfigureAwait(false);
        var survey = await _summaries.SurveyAsync(GroupPresence.ListLimit, cancellation).ConfigureAwait(false);
        var answers = await _presence.ListAsync(_host.Peers.Union([_host.Self.Value]), store, cancellation)
            .ConfigureAwait(false);
        var groups = answers.Values.SelectMany(listed => listed).GroupBy(one => one.Group)
            .Select(same => same.MaxBy(one => (one.Condition == GroupCondition.Led, one.Store != store)))
            .OrderBy(one => one.Group).ToLookup(one => _host.Find(one.Group)?.IsOfApplication != false);

        var moves = new List<Task<bool>>();
        foreach (var some in groups[true].Chunk(MemberChanges.ParallelGroups))
        {
            var replicas = await Task.WhenAll(
                some.Select(one => _host.Replicas.FindNewestAsync([one.Store], one.Group, cancellation)))
                .ConfigureAwait(false);
            Task<bool>[] begun = [.. some.Zip(replicas, (one, replica) =>
                MoveAsync(one, store, Choose(one.Group, replica, store, preferred, survey), cancellation))];

            // A group that cannot move does not keep the others on the store.
            await ((Task)Task.WhenAll(begun)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            moves.AddRange(begun);
        }

        var count = await CountAsync(moves).ConfigureAwait(false);
        var silent = survey.Members.Except([store, .. answers.Keys]).FirstOrDefault();
        if (silent != 0 && !answers.ContainsKey(store))
        {
            throw new RaftException(
                RaftErrorCode.Unavailable,
                RequestOutcome.Unknown,
                $"Store {store} may have further groups, because neither it nor store {silent} answers. Try again.");
        }

        return !groups[false].Any() ? count : throw Refuse(
            $"Store {store} has no more groups of the application, but still belongs to the key-value store. Run "
            + $"`sampan region drain --from {store}`, and then `sampan group placement remove {store}`.");
    }

    private static RaftException Refuse(string reason) =>
        new(RaftErrorCode.InvalidChange, RequestOutcome.NotApplied, reason);

    private static async Task<int> CountAsync(List<Task<bool>> moves)
    {
        var failures = moves.Select(move => move.Exception?.InnerException).OfType<RaftException>().ToArray();
        if (failures is [var first, ..])
        {
            throw new RaftException(
                first.Code,
                RequestOutcome.Unknown,
                $"{failures.Length} of {moves.Count} groups were not moved. {first.Message}",
                first);
        }

        return (await Task.WhenAll(moves).ConfigureAwait(false)).Count(isMoved => isMoved);
    }

    // A learner can succeed a voter. An interrupted move has left one, for example.
    private static ulong Choose(GroupId group, ReplicaAnswer? replica, ulong store, ulong preferred, StoreSurvey survey)
    {
        var taken = replica?.Voters.Contains(store) == true ? replica.Voters : replica?.Stores ?? [];
        var next = survey.Rank(group).Where(other => !survey.IsDrained(other)).Prepend(preferred)
            .Except([0UL, store, .. taken]).FirstOrDefault();
        survey.Expect(next);
        return next;
    }

    private static MembershipChange? ChangeOf(Configuration members, StoreId store, StoreId next)
    {
        var stores = Array.ConvertAll(members.Members.ToArray(), member => member.Store.Value);
        var voters = StoreList.VotersOf(members);
        var isVoter = voters.Contains(store.Value);
        var facts = new DrainFacts(
            IsMember: stores.Contains(store.Value),
            isVoter,
            HasSuccessor: next.Value > 0 && !(isVoter ? voters : stores).Contains(next.Value),
            OtherVoters: voters.Count(voter => voter != store.Value));
        var successor = isVoter ? MembershipChange.AddVoter(next) : MembershipChange.AddLearner(next);
        return facts.Decide() switch
        {
            DrainStep.None => null,
            DrainStep.Replace => new([.. MembershipChange.Remove(store).Steps, .. successor.Steps]),
            DrainStep.Remove => MembershipChange.Remove(store),
            _ => throw Refuse(
                $"no other store can take it, and it would have fewer than {StoreSurvey.Voters} voters. Start another "
                + "store, and name it with --to"),
        };
    }

    private Task<bool> MoveAsync(ListedGroup listed, ulong store, ulong next, CancellationToken cancellation) =>
        _changes.RequestAsync(
            listed.Store,
            Question.Move,
            StoreQuestions.Encode(listed.Group.Value, store, next),
            $"Store {store} has not left group {listed.Group}",
            cancellation);
}
