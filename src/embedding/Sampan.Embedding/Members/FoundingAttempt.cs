using System.Text;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>One attempt to create a group on all its first voters. <see cref="GroupClaims"/> answers it.</summary>
/// <remarks>
/// Two attempts with different voters never both create a replica:
/// <list type="number">
/// <item>An attempt claims the number on all stores, and then confirms that each store still holds its claim.</item>
/// <item>Between these rounds, it holds all claims at once. If two attempts pass, one did so first.</item>
/// <item>A store creates a replica of the earlier attempt only before the claim of the later one arrives.</item>
/// <item>The answer to that claim shows the replica, so the later attempt ends.</item>
/// </list>
/// </remarks>
/// <param name="host">This store.</param>
/// <param name="group">The group.</param>
/// <param name="required">The stores that must answer.</param>
/// <param name="isNamedVoter">Whether the caller has named the voters, and this store is one of them.</param>
internal sealed class FoundingAttempt(StoreHost host, GroupId group, ulong[] required, bool isNamedVoter)
{
    // Rivals pause for a random part of this time, so that one of them gets ahead.
    private const ulong PauseMillisecondsMax = 200;

    /// <summary>
    /// Creates the group unless it exists, and returns its voters. Throws a <see cref="RaftException"/>.
    /// </summary>
    /// <param name="choose">Returns the voters in ascending order, if no earlier attempt has chosen them.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    public async Task<ulong[]> RunAsync(Func<Task<ulong[]>> choose, CancellationToken cancellation)
    {
        var all = await AskAsync(host.Peers.Union([host.Self.Value, .. required]), [], cancellation)
            .ConfigureAwait(false);
        var answers = all.Where(one => one.Value.Stage != ReplicaStage.Unprepared).ToDictionary();
        var silent = Array.Find(required, store => !answers.ContainsKey(store));
        var facts = new FoundingFacts(
            IsStarted: At(ReplicaStage.Started).Any(),
            WasRemoved: At(ReplicaStage.Removed).Any(),
            HasSilent: silent != 0,
            isNamedVoter);
        switch (facts.Decide())
        {
            case FoundingStep.Use:
                return [.. At(ReplicaStage.Started).SelectMany(one => one.Voters).Distinct().Order()];
            case FoundingStep.Wait:
                throw Await(silent, isUnprepared: all.ContainsKey(silent));
            case FoundingStep.Refuse:
                throw new RaftException(
                    RaftErrorCode.InvalidChange,
                    RequestOutcome.NotApplied,
                    $"group {group} was deleted, and its number cannot be used again");
            default:
                var voters = At(ReplicaStage.Founded).FirstOrDefault()?.Voters.ToArray()
                    ?? await choose().ConfigureAwait(false);
                await FoundAsync([.. answers.Keys], voters, cancellation).ConfigureAwait(false);
                return voters;
        }

        IEnumerable<ClaimAnswer> At(ReplicaStage stage) => answers.Values.Where(one => one.Stage == stage);
    }

    private static bool Agrees(ClaimAnswer? answer, ulong ticket, ulong[] voters) => answer?.Stage switch
    {
        ReplicaStage.None => answer.Ticket == ticket,
        ReplicaStage.Founded => answer.Voters.SequenceEqual(voters),
        _ => false,
    };

    private async Task FoundAsync(ulong[] stores, ulong[] voters, CancellationToken cancellation)
    {
        var claims = await AskAsync(stores, voters, cancellation).ConfigureAwait(false);
        var confirmed = await AskAsync(claims.Keys, [], cancellation).ConfigureAwait(false);
        var other = Array.Find(stores, store => !claims.TryGetValue(store, out var claim)
            || !Agrees(claim, claim.Ticket, voters)
            || !Agrees(confirmed.GetValueOrDefault(store), claim.Ticket, voters));
        if (other != 0)
        {
            var pause = TimeSpan.FromMilliseconds((long)(host.NextRandom() % PauseMillisecondsMax));
            await Task.Delay(pause, host.Time, cancellation).ConfigureAwait(false);
            throw Retry($"store {other} has not confirmed its voters");
        }

        var asked = voters.Intersect(stores).ToArray();
        var created = await Task.WhenAll(asked.Select(store => CreateOnAsync(store, confirmed[store], cancellation)))
            .WaitAsync(cancellation).ConfigureAwait(false);

        // The first leader gives the other voters their replicas.
        var isEnough = isNamedVoter
            ? !asked.Zip(created).Contains((host.Self.Value, false))
            : created.Count(isCreated => isCreated) > voters.Length / 2;
        if (!isEnough)
        {
            var missing = voters.Except(asked.Where((_, i) => created[i])).First();
            throw new RaftException(
                RaftErrorCode.ConnectionLost,
                RequestOutcome.Unknown,
                $"group {group} is partly created, because store {missing} has not confirmed its replica");
        }
    }

    private async Task<bool> CreateOnAsync(ulong store, ClaimAnswer claim, CancellationToken cancellation)
    {
        if (claim.Stage == ReplicaStage.Founded)
        {
            return true;
        }

        var body = StoreQuestions.Encode(group.Value, claim.Ticket);
        var answers = await host.Questions
            .AskAsync([store], Question.Founding, body, ReplicaQuestions.TimeLimit, cancellation).ConfigureAwait(false);
        return answers.GetValueOrDefault(store) switch
        {
            [var isCreated] => isCreated > 0,
            [var code, .. var text] when store == host.Self.Value || (RaftErrorCode)code != RaftErrorCode.Stopped =>
                throw new RaftException(
                    (RaftErrorCode)code,
                    RequestOutcome.Unknown,
                    $"store {store} cannot create group {group}: {Encoding.UTF8.GetString(text)}"),
            _ => false,
        };
    }

    private async Task<Dictionary<ulong, ClaimAnswer>> AskAsync(
        IEnumerable<ulong> stores, ulong[] voters, CancellationToken cancellation)
    {
        byte[] body = [.. StoreQuestions.Encode(group.Value), .. StoreList.Encode(voters)];
        var answers = await host.Questions
            .AskAsync(stores, Question.Claim, body, ReplicaQuestions.TimeLimit, cancellation).ConfigureAwait(false);
        return answers.ToDictionary(one => one.Key, one => ClaimAnswer.Decode(one.Value));
    }

    private RaftException Await(ulong store, bool isUnprepared) => Retry(
        isUnprepared
            ? $"store {store} is starting, or runs an earlier version"
            : $"store {store} does not answer, and may have it. Start that store, or remove it from Stores and from "
                + "all groups");

    private RaftException Retry(string reason) => new(
        RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"group {group} is not created yet, because {reason}");
}
