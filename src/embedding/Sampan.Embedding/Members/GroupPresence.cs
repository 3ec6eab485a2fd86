using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Finds the groups that count a store as a member although it has no replica of them, and readmits it. No store has a
/// list of all groups, so the other stores are asked. Regions are left to their placement. Any thread.
/// </summary>
internal sealed class GroupPresence
{
    private const byte Unchanged = 0;

    private readonly StoreHost _host;
    private readonly MemberChanges _changes;

    // The latest answer about each store, and the revision of the groups that it describes.
    private readonly ConcurrentDictionary<StoreId, (long Revision, byte[] List, ulong Hash)> _told = new();

    // One job uses these: the latest list of each store that answers, and the revision that was compared with them.
    private Dictionary<ulong, (byte[] List, ulong Hash)> _heard = [];
    private long _comparedRevision;
    private volatile Findings _findings = new([], [], []);

    /// <summary>Creates it for a store that has not started.</summary>
    public GroupPresence(StoreHost host, SampanOptions options)
    {
        _host = host;
        _changes = new MemberChanges(host, options);
        host.Questions.Answer(Question.Groups, reader => Answer(new StoreId(reader.UInt64()), reader.UInt64()));
        host.Questions.AnswerLater(
            Question.Readmission, reader => ReplaceAsync(new GroupId(reader.UInt64()), new StoreId(reader.UInt64())));
    }

    /// <summary>How long a command for all groups waits for a store, so that a short pause omits none.</summary>
    public static TimeSpan ListLimit => TimeSpan.FromSeconds(10);

    /// <summary>The groups that work on other stores, and that have no running replica on this one.</summary>
    public IEnumerable<GroupId> Lacking => _findings.Lacking.Where(Lacks);

    /// <summary>Whether a group has stopped on another store because of an error.</summary>
    public bool HasFailedElsewhere(GroupId group) => _findings.Failed.Contains(group);

    /// <summary>Asks the other stores which groups this store should have.</summary>
    public async Task CompareAsync(CancellationToken stopping)
    {
        var revision = _host.Store.GroupsRevision;
        var hasNews = await HearAsync(stopping).ConfigureAwait(false);
        if (!hasNews && revision == _comparedRevision && _findings.Missing.Count == _findings.Lacking.Length)
        {
            return;
        }

        _comparedRevision = revision;
        var all = _heard.SelectMany(one => Decode(one.Key, one.Value.List)).ToArray();
        HashSet<GroupId> missing =
            [.. all.Where(one => one.Condition == GroupCondition.Led).Select(one => one.Group).Where(Lacks)];

        // A group that is being created or deleted is missing only once.
        _findings = new Findings(
            missing,
            [.. missing.Intersect(_findings.Missing).Order()],
            [.. all.Where(one => one.Condition == GroupCondition.Failed).Select(one => one.Group)]);
    }

    /// <summary>Replaces the members that a store has lost with its disk, and returns their number.</summary>
    public async Task<int> ReadmitAsync(ulong store, CancellationToken cancellation)
    {
        var others = _host.Peers.Append(_host.Self.Value).Except([store]).Order();
        var known = await ListAsync(others, store, cancellation).ConfigureAwait(false);
        var open = known.Values.SelectMany(listed => listed)
            .Where(one => one.Condition != GroupCondition.Failed).GroupBy(one => one.Group)
            .Select(same => same.MaxBy(one => (one.Condition, one.Store == _host.Self.Value))).OrderBy(one => one.Group)
            .ToList();
        if (store == _host.Self.Value || open.Count == 0)
        {
            throw new RaftException(
                RaftErrorCode.InvalidChange,
                RequestOutcome.NotApplied,
                store == _host.Self.Value
                    ? $"Store {store} cannot readmit itself. Ask another store."
                    : $"Store {store} is not a member of any group that runs on another store.");
        }

        // A connection can outlast its store, and then shows the lost disk. An empty store cannot answer.
        var answers = await _host.Questions
            .AskAsync([store], Question.Groups, StoreQuestions.Encode(store), cancellation).ConfigureAwait(false);
        var count = 0;
        foreach (var some in open.Chunk(MemberChanges.ParallelGroups))
        {
            var replaced = await Task.WhenAll(some.Select(one => ReadmitAsync(one, store, cancellation)))
                .ConfigureAwait(false);
            count += replaced.Count(isReplaced => isReplaced);
        }

        return answers.Count > 0 || count == open.Count ? count : throw new RaftException(
            RaftErrorCode.Unavailable, RequestOutcome.Unknown, $"Store {store} does not answer. Try again.");
    }

    /// <summary>Returns, for each of these stores that answers, its groups with a member on one store.</summary>
    public async Task<Dictionary<ulong, List<ListedGroup>>> ListAsync(
        IEnumerable<ulong> stores, ulong member, CancellationToken cancellation)
    {
        var answers = await _host.Questions
            .AskAsync(stores, Question.Groups, StoreQuestions.Encode(member), ListLimit, cancellation)
            .ConfigureAwait(false);
        return answers.ToDictionary(one => one.Key, one => Decode(one.Key, one.Value));
    }

    private bool Lacks(GroupId group) => _host.StatusOf(group) is not { Failure: null };

    private Task<bool> ReadmitAsync(ListedGroup listed, ulong store, CancellationToken cancellation) =>
        _changes.RequestAsync(
            listed.Store,
            Question.Readmission,
            StoreQuestions.Encode(listed.Group.Value, store),
            $"Store {store} was not readmitted to group {listed.Group}",
            cancellation);

    private Task<byte[]> ReplaceAsync(GroupId group, StoreId store) =>
        _changes.AnswerAsync(group, members => ChangeOf(members, store));

    // A lost voter stays until its successor votes, so an interrupted change is continued, and keeps the role.
    private MembershipChange? ChangeOf(Configuration configuration, StoreId store)
    {
        var present = _host.Store.IncarnationOf(store) ?? throw new RaftException(
            RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"store {store} is not running, or cannot connect");
        var lost = Array.FindAll(
            configuration.Members.ToArray(), one => one.Store == store && one.Incarnation != present);
        var role = Array.Exists(lost, one => configuration.IsVoter(one.Replica))
            ? MemberChangeKind.AddVoter
            : MemberChangeKind.AddLearner;

        // The leader may still be connected to the lost disk, so the change names the new one.
        var successor = new MemberChange(role, new Member(ReplicaId.None, store) { Incarnation = present });
        return lost.Length == 0 ? null : new([.. MembershipChange.Remove(store).Steps, successor]);
    }

    // Returns whether any list is another one than before.
    private async Task<bool> HearAsync(CancellationToken stopping)
    {
        var before = _heard;
        var answers = await Task.WhenAll(_host.Peers.Select(store => _host.Questions.AskAsync(
            [store],
            Question.Groups,
            StoreQuestions.Encode(_host.Self.Value, before.GetValueOrDefault(store).Hash),
            stopping))).ConfigureAwait(false);
        _heard = answers.SelectMany(answer => answer).ToDictionary(
            one => one.Key, one => one.Value is [Unchanged] ? before[one.Key] : (one.Value, HashOf(one.Value)));
        return _heard.Count != before.Count
            || _heard.Any(one => before.GetValueOrDefault(one.Key).Hash != one.Value.Hash);
    }

    // A store that knows no list sends 0.
    private static ulong HashOf(byte[] list) => Hash64.Join(0, list) | 1;

    private byte[] Answer(StoreId store, ulong knownHash)
    {
        var revision = _host.Store.GroupsRevision;
        if (!_told.TryGetValue(store, out var told) || told.Revision != revision)
        {
            var list = List(store);
            _told[store] = told = (revision, list, HashOf(list));
        }

        return told.Hash == knownHash ? [Unchanged] : told.List;
    }

    private byte[] List(StoreId store)
    {
        var writer = new ByteWriter();
        foreach (var status in _host.Statuses.Where(one => !one.IsRemoved && _host.Find(one.Group)?.IsMovable == false
            && one.Configuration.Members.ToArray().Any(member => member.Store == store)))
        {
            writer.UInt64(status.Group.Value);
            writer.Byte((byte)(status switch
            {
                { Failure: not null } => GroupCondition.Failed,
                _ when status.Leader == ReplicaId.None => GroupCondition.Waiting,
                _ => GroupCondition.Led,
            }));
        }

        return writer.Finish();
    }

    private static List<ListedGroup> Decode(ulong store, byte[] bytes)
    {
        var all = new List<ListedGroup>();
        for (var reader = new ByteReader(bytes); reader.HasMore;)
        {
            all.Add(new ListedGroup(store, new GroupId(reader.UInt64()), (GroupCondition)reader.Byte()));
        }

        return all;
    }

    private sealed record Findings(HashSet<GroupId> Missing, GroupId[] Lacking, HashSet<GroupId> Failed);
}
