using Sampan.Json;
using Sampan.Model;

namespace Sampan.Members;

/// <summary>The summaries of all stores that have answered, and what follows from them. Not thread-safe.</summary>
internal sealed class StoreSurvey(Dictionary<ulong, StoreSummary> answers)
{
    /// <summary>The number of voters that a new group gets, as in the default rule for regions.</summary>
    public const int Voters = 3;

    /// <summary>The stores that have answered.</summary>
    public IEnumerable<ulong> Answering => answers.Keys;

    /// <summary>The stores that have answered, or are members of a group on one of these.</summary>
    public ulong[] Members => [.. answers.Keys.Union(answers.Values.SelectMany(one => one.Members)).Order()];

    /// <summary>The <see cref="Members"/>, and the stores in the settings of those that have answered.</summary>
    public ulong[] All => [.. Members.Union(answers.Values.SelectMany(one => one.Listed)).Order()];

    /// <summary>The lowest declared group that has had a leader; 0 without one.</summary>
    public GroupId FirstDeclared =>
        new(answers.Values.Select(one => one.FirstDeclared).Where(group => group > 0).DefaultIfEmpty().Min());

    /// <summary>Whether a store that has answered is being emptied.</summary>
    public bool IsDrained(ulong store) => answers[store].Fitness == StoreFitness.Drained;

    /// <summary>Returns the stores that have answered, beginning with the best one for a replica of a group.</summary>
    public IEnumerable<ulong> Rank(GroupId group) => answers
        .OrderBy(one => one.Value.Fitness)
        .ThenBy(one => one.Value.Groups)
        // Callers on different stores then agree on one group, and spread different groups.
        .ThenBy(one => Hash64.Join(group.Value, one.Key))
        .Select(one => one.Key);

    /// <summary>Counts a replica that a store is about to get.</summary>
    public void Expect(ulong store)
    {
        if (answers.TryGetValue(store, out var summary))
        {
            answers[store] = summary with { Groups = summary.Groups + 1 };
        }
    }
}
