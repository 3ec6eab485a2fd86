using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;

namespace Sampan.Regions.Agents;

/// <summary>
/// Finds the replicas on a removed store that a rescue has given up. Their groups no longer exist for the cluster, so
/// the store could never leave them with a membership change.
/// </summary>
internal static class GivenUpReplicas
{
    /// <summary>Deletes the replicas of this store that any of the other stores knows as given up.</summary>
    public static async Task DeleteAsync(StoreHost host, IEnumerable<ulong> others, CancellationToken cancellation)
    {
        ulong[] replicas =
        [
            .. host.Groups.List().Where(group => RegionNumber.Of(group.Id) > 0)
                .SelectMany(group => (ulong[])[RegionNumber.Of(group.Id), group.Status.Term]),
        ];
        if (replicas is [])
        {
            return;
        }

        var question = StoreQuestions.Encode([host.Self.Value, .. replicas]);
        var answers = await host.Questions.AskAsync(others, Question.GivenUp, question, cancellation)
            .ConfigureAwait(false);
        foreach (var region in answers.Values.SelectMany(Decode).Distinct().Order())
        {
            await host.Groups.AbandonAsync(RegionNumber.ToGroup(region), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Answers <see cref="Question.GivenUp"/>.</summary>
    public static byte[] Answer(PlacementState state, ByteReader question)
    {
        var store = question.UInt64();
        var answer = new ByteWriter();
        while (question.HasMore && !question.IsDamaged)
        {
            var region = question.UInt64();
            if (IsGivenUp(state, store, region, term: question.UInt64()))
            {
                answer.UInt64(region);
            }
        }

        return answer.Finish();
    }

    /// <summary>Whether a rescue has given up the replica of a store. An outdated state errs toward no.</summary>
    public static bool IsGivenUp(PlacementState state, ulong store, ulong region, ulong term)
    {
        if (!RegionNumber.IsQueue(region))
        {
            return state.LostRegions.Contains(region);
        }

        // A rescued queue region keeps its number, and skips terms. The lost group can have had a few more elections.
        return state.Regions.GetValueOrDefault(region)?.Report is { } report
            && report.Term >= term + (ClockNumbers.SkippedTerms / 2)
            && !report.Voters.Concat(report.Learners).Contains(store);
    }

    private static List<ulong> Decode(byte[] answer)
    {
        var regions = new List<ulong>();
        for (var reader = new ByteReader(answer); reader.Left >= sizeof(ulong);)
        {
            regions.Add(reader.UInt64());
        }

        return regions;
    }
}
