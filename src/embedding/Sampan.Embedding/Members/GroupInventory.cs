using Sampan.Model;

namespace Sampan.Members;

/// <summary>The groups of an application on all its stores.</summary>
/// <param name="Groups">The groups, in ascending order.</param>
/// <param name="SilentStores">The stores that have not answered. They may have further groups.</param>
/// <param name="HasKeyValues">Whether the stores also have a key-value store.</param>
internal sealed record GroupInventory(IReadOnlyList<ulong> Groups, IReadOnlyList<ulong> SilentStores, bool HasKeyValues)
{
    /// <summary>Asks each store for its own groups.</summary>
    public static async Task<GroupInventory> TakeAsync(SampanStore store, CancellationToken cancellation)
    {
        var survey = await store.Summaries.SurveyAsync(GroupPresence.ListLimit, cancellation).ConfigureAwait(false);
        var answers = await Task.WhenAll(
            survey.Answering.Select(one => store.Presence.ListAsync([one], one, cancellation))).ConfigureAwait(false);
        var lists = answers.SelectMany(answer => answer).ToDictionary();
        var groups = lists.Values.SelectMany(listed => listed).Select(one => one.Group.Value).Distinct().Order()
            .ToLookup(group => store.Find(new GroupId(group))?.IsOfApplication != false);
        return new GroupInventory([.. groups[true]], [.. survey.All.Except(lists.Keys)], groups[false].Any());
    }
}
