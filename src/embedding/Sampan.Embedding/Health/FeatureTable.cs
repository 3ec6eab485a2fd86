using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// Decides whether the cluster may begin to use a <see cref="Feature"/>: every member must know it, and the
/// administrator must not hold it back. Any thread.
/// </summary>
/// <remarks>The engine's check of command names covers neither learners nor stores that it has not seen.</remarks>
internal sealed class FeatureTable(StoreQuestions questions, Func<CancellationToken, Task<string?>> readHold)
{
    /// <summary>The etcd key of a hold. Its value lists the features that stay allowed, with commas.</summary>
    public const string HoldKey = "/sampan/upgrade/hold";

    // Guards the last answer of each member. It counts while that member is down.
    private readonly Lock _gate = new();
    private readonly Dictionary<(StoreId Member, Feature Feature), bool> _knows = [];

    /// <summary>The features that this version adds. A test can set its own before the store starts.</summary>
    public IReadOnlyList<Feature> Added { get; set; } = [];

    /// <summary>The value of a hold that allows only what the previous version reads.</summary>
    public static string SettledHold => Join([]);

    /// <summary>Whether a hold is left from an upgrade before the last one, so that it omits a settled name.</summary>
    public static bool IsOutdated(string hold) => !Feature.SettledNames.All(name => Lists(hold, name));

    /// <summary>Answers <see cref="Question.Features"/>.</summary>
    public byte[] Answer() => Encoding.UTF8.GetBytes(Join(Added.Append(Feature.SagaFence)));

    /// <summary>Answers <see cref="Question.FeaturesOfAnother"/>.</summary>
    public byte[] AnswerForAnother(ByteReader question)
    {
        var member = new StoreId(question.UInt64());
        return Encoding.UTF8.GetBytes(Join(Added.Where(feature => Knows(member, feature) == true)));
    }

    /// <summary>Returns a member that answers without a feature; null if none does.</summary>
    public async Task<StoreId?> FindOlderAsync(Feature feature, Configuration group, CancellationToken cancellation)
    {
        // Members that have answered before are asked again, because they may have been rolled back.
        var members = Array.ConvertAll(group.Members.ToArray(), member => member.Store);
        await Task.WhenAll(members.Select(member => RefreshAsync(member, feature, group, cancellation)))
            .ConfigureAwait(false);
        return Array.Find(members, member => Knows(member, feature) == false) is { Value: > 0 } old ? old : null;
    }

    /// <summary>Returns why the members of a group cannot use a feature now; null if they can.</summary>
    public async Task<RaftException?> FindObstacleAsync(
        Feature feature, Configuration group, Func<ulong, string> nameOf, CancellationToken cancellation)
    {
        if (await FindOlderAsync(feature, group, cancellation).ConfigureAwait(false) is { } old)
        {
            return Refuse(
                RaftErrorCode.UnknownCommand, $"member {nameOf(old.Value)} runs an earlier release: upgrade it");
        }

        // A member without an answer may be starting, so callers retry after this code.
        var members = Array.ConvertAll(group.Members.ToArray(), member => member.Store);
        if (Array.Find(members, member => Knows(member, feature) is null) is { Value: > 0 and var silent })
        {
            return Refuse(RaftErrorCode.Unavailable, $"member {nameOf(silent)} does not answer: start or remove it");
        }

        if (members.Length == 0)
        {
            return Refuse(RaftErrorCode.Unavailable, "this member does not know the others yet");
        }

        return await readHold(cancellation).ConfigureAwait(false) is { } allowed && !Lists(allowed, feature.Name)
            ? Refuse(RaftErrorCode.UnknownCommand, "new formats are held back: run `sampan upgrade finish`")
            : null;

        RaftException Refuse(RaftErrorCode code, string reason) =>
            new(code, RequestOutcome.NotApplied, $"the format for {feature.Purpose} cannot be used, because {reason}");
    }

    /// <summary>
    /// Returns the value of a hold that keeps a rollback possible; null if no member is older. The answers of the
    /// members stay known, so that a feature can also be used while one of them is down.
    /// </summary>
    public async Task<string?> SuggestHoldAsync(Configuration cluster, CancellationToken cancellation)
    {
        var members = Array.ConvertAll(cluster.Members.ToArray(), member => member.Store);
        var asked =
            from member in members
            from feature in Added
            where Knows(member, feature) != true
            select RefreshAsync(member, feature, cluster, cancellation);
        await Task.WhenAll(asked).ConfigureAwait(false);
        var missing = Added.Where(feature => members.Any(member => Knows(member, feature) == false)).ToArray();
        return missing.Length == 0 ? null : Join(Added.Except(missing));
    }

    private static string Join(IEnumerable<Feature> added) =>
        string.Join(',', Feature.SettledNames.Concat(added.Select(one => one.Name)));

    private static bool Lists(string names, string name) =>
        names.Split(',', StringSplitOptions.TrimEntries).Contains(name, StringComparer.Ordinal);

    private bool? Knows(StoreId member, Feature feature)
    {
        lock (_gate)
        {
            return _knows.TryGetValue((member, feature), out var knows) ? knows : null;
        }
    }

    private async Task<bool?> AskAsync(
        StoreId member, Feature feature, Configuration group, CancellationToken cancellation)
    {
        var answers = await questions.AskAsync([member.Value], Question.Features, [], cancellation)
            .ConfigureAwait(false);
        if (answers.TryGetValue(member.Value, out var names))
        {
            return Lists(Encoding.UTF8.GetString(names), feature.Name);
        }

        // This store may have started after that member stopped.
        var others = Knows(member, feature) is null
            ? group.Members.ToArray().Select(other => other.Store.Value).Except([member.Value])
            : [];
        var body = StoreQuestions.Encode(member.Value);
        answers = await questions.AskAsync(others, Question.FeaturesOfAnother, body, cancellation)
            .ConfigureAwait(false);
        return answers.Values.Any(heard => Lists(Encoding.UTF8.GetString(heard), feature.Name)) ? true : null;
    }

    private async Task RefreshAsync(
        StoreId member, Feature feature, Configuration group, CancellationToken cancellation)
    {
        var answered = await AskAsync(member, feature, group, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            if (answered is { } knows)
            {
                _knows[(member, feature)] = knows;
            }
            else if (_knows.TryGetValue((member, feature), out var knew) && !knew)
            {
                // The member may be starting with a later release, so callers must retry.
                _knows.Remove((member, feature));
            }
        }
    }
}
