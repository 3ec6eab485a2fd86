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

    /// <inheritdoc cref="SampanGroups.ReadHoldAsync"/>
    public Func<CancellationToken, Task<string?>> ReadHoldAsync { get; } = readHold;

    /// <summary>Answers <see cref="Question.Features"/>.</summary>
    public static byte[] Answer() => Encode(Feature.Told);

    /// <summary>Answers <see cref="Question.FeaturesOfAnother"/>.</summary>
    public byte[] AnswerForAnother(ByteReader question)
    {
        var member = new StoreId(question.UInt64());
        return Encode(Feature.Told.Where(feature => Knows(member, feature) == true));
    }

    /// <summary>
    /// Returns why the members of a group cannot use a feature now; null if they can. A feature that is older than
    /// <see cref="Question.Features"/> has its own <paramref name="probe"/> of a member.
    /// </summary>
    public async Task<RaftException?> FindObstacleAsync(
        Feature feature,
        Configuration group,
        Func<ulong, string> nameOf,
        CancellationToken cancellation,
        Func<StoreId, Task<bool?>>? probe = null)
    {
        // Members that have answered before are asked again, because they may have been rolled back.
        var members = Array.ConvertAll(group.Members.ToArray(), member => member.Store);
        probe ??= member => AskAsync(member, feature, group, cancellation);
        await Task.WhenAll(members.Select(member => RecordAsync(member, feature, probe(member)))).ConfigureAwait(false);
        if (FindKnownObstacle(feature, group, nameOf) is { } obstacle)
        {
            return obstacle;
        }

        return await IsHeldAsync(feature, cancellation).ConfigureAwait(false)
            ? Refusal(feature, RaftErrorCode.UnknownCommand, "new formats are held back: run `sampan upgrade finish`")
            : null;
    }

    /// <summary>Returns the obstacle that the last answers of the members show, without asking them.</summary>
    public RaftException? FindKnownObstacle(Feature feature, Configuration group, Func<ulong, string> nameOf)
    {
        var members = Array.ConvertAll(group.Members.ToArray(), member => member.Store);
        if (Array.Find(members, member => Knows(member, feature) == false) is { Value: > 0 and var old })
        {
            return Refuse(RaftErrorCode.UnknownCommand, $"member {nameOf(old)} runs an earlier release: upgrade it");
        }

        // A member without an answer may be starting, so callers retry after this code.
        if (Array.Find(members, member => Knows(member, feature) is null) is { Value: > 0 and var silent })
        {
            return Refuse(RaftErrorCode.Unavailable, $"member {nameOf(silent)} does not answer: start or remove it");
        }

        return members.Length == 0
            ? Refuse(RaftErrorCode.Unavailable, "this member does not know the others yet")
            : null;

        RaftException Refuse(RaftErrorCode code, string reason) => Refusal(feature, code, reason);
    }

    /// <summary>Asks all members again, so that a member that is rolled back and then stops does not count.</summary>
    public Task RefreshAsync(Configuration cluster, Feature feature, CancellationToken cancellation) => Task.WhenAll(
        cluster.Members.ToArray().Select(member =>
            RecordAsync(member.Store, feature, AskAsync(member.Store, feature, cluster, cancellation))));

    /// <summary>Whether the administrator holds a feature back.</summary>
    public async Task<bool> IsHeldAsync(Feature feature, CancellationToken cancellation) =>
        await ReadHoldAsync(cancellation).ConfigureAwait(false) is { } allowed && !Lists(allowed, feature);

    /// <summary>Asks the members in advance, so that a feature can also be used while one of them is down.</summary>
    public Task PrepareAsync(
        Configuration cluster, CancellationToken cancellation, IReadOnlyList<Feature>? only = null) =>
        Task.WhenAll(
            from member in cluster.Members.ToArray()
            from feature in only ?? Feature.All
            where feature != Feature.KeyExpiry && Knows(member.Store, feature) != true
            select RecordAsync(member.Store, feature, AskAsync(member.Store, feature, cluster, cancellation)));

    /// <summary>Returns the value of a hold that keeps a rollback possible; null if no member is older.</summary>
    public async Task<string?> SuggestHoldAsync(Configuration cluster, CancellationToken cancellation)
    {
        await PrepareAsync(cluster, cancellation, [Feature.All[^1]]).ConfigureAwait(false);
        if (!IsMissing(Feature.All[^1]))
        {
            return null;
        }

        await PrepareAsync(cluster, cancellation).ConfigureAwait(false);
        return Encoding.UTF8.GetString(Encode(Feature.All.SkipLast(1).Where(feature => !IsMissing(feature))));

        bool IsMissing(Feature feature) => cluster.Members.ToArray().Any(one => Knows(one.Store, feature) == false);
    }

    private static RaftException Refusal(Feature feature, RaftErrorCode code, string reason) =>
        new(code, RequestOutcome.NotApplied, $"the format for {feature.Purpose} cannot be used, because {reason}");

    private static byte[] Encode(IEnumerable<Feature> features) =>
        Encoding.UTF8.GetBytes(string.Join(',', features.Select(one => one.Name)));

    private static bool Lists(string names, Feature feature) =>
        names.Split(',', StringSplitOptions.TrimEntries).Contains(feature.Name, StringComparer.Ordinal);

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
            return Lists(Encoding.UTF8.GetString(names), feature);
        }

        // This store may have started after that member stopped.
        var others = Knows(member, feature) is null
            ? group.Members.ToArray().Select(other => other.Store.Value).Except([member.Value])
            : [];
        var body = StoreQuestions.Encode(member.Value);
        answers = await questions.AskAsync(others, Question.FeaturesOfAnother, body, cancellation)
            .ConfigureAwait(false);
        return answers.Values.Any(heard => Lists(Encoding.UTF8.GetString(heard), feature)) ? true : null;
    }

    private async Task RecordAsync(StoreId member, Feature feature, Task<bool?> answer)
    {
        var answered = await answer.ConfigureAwait(false);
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
