using System.Collections.Concurrent;
using System.Text;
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
    private const int ParallelGroups = 16;
    private const byte Unchanged = 0;

    // A new member must receive the state.
    private static readonly TimeSpan _changeLimit = TimeSpan.FromHours(1);

    private readonly StoreHost _host;
    private readonly SampanOptions _options;

    // The latest answer about each store, and the revision of the groups that it describes.
    private readonly ConcurrentDictionary<StoreId, (long Revision, byte[] List, ulong Hash)> _told = new();

    // One job uses these: the latest list of each store that answers, and the revision that was compared with them.
    private Dictionary<ulong, (byte[] List, ulong Hash)> _heard = [];
    private long _comparedRevision;
    private volatile Findings _findings = new([], [], []);

    /// <summary>Creates it for a store that has not started.</summary>
    public GroupPresence(StoreHost host, SampanOptions options)
    {
        (_host, _options) = (host, options);
        host.Questions.Answer(Question.Groups, reader => Answer(new StoreId(reader.UInt64()), reader.UInt64()));
        host.Questions.AnswerLater(
            Question.Readmission, reader => ReplaceAsync(new GroupId(reader.UInt64()), new StoreId(reader.UInt64())));
    }

    private enum Condition : byte
    {
        Waiting = 0,
        Led = 1,
        Failed = 2,
    }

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
        var all = Decode(_heard.ToDictionary(one => one.Key, one => one.Value.List));
        HashSet<GroupId> missing =
            [.. all.Where(one => one.Condition == Condition.Led).Select(one => one.Group).Where(Lacks)];

        // A group that is being created or deleted is missing only once.
        _findings = new Findings(
            missing,
            [.. missing.Intersect(_findings.Missing).Order()],
            [.. all.Where(one => one.Condition == Condition.Failed).Select(one => one.Group)]);
    }

    /// <summary>Replaces the members that a store has lost with its disk, and returns their number.</summary>
    public async Task<int> ReadmitAsync(ulong store, CancellationToken cancellation)
    {
        var others = _host.Peers.Append(_host.Self.Value).Except([store]).ToArray();
        var known = await AskAsync(others, store, cancellation).ConfigureAwait(false);
        var open = known.Where(one => one.Condition != Condition.Failed).GroupBy(one => one.Group)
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
        foreach (var some in open.Chunk(ParallelGroups))
        {
            var replaced = await Task.WhenAll(some.Select(one => ReadmitAsync(one, store, cancellation)))
                .ConfigureAwait(false);
            count += replaced.Count(isReplaced => isReplaced);
        }

        return answers.Count > 0 || count == open.Count ? count : throw new RaftException(
            RaftErrorCode.Unavailable, RequestOutcome.Unknown, $"Store {store} does not answer. Try again.");
    }

    private bool Lacks(GroupId group) => _host.StatusOf(group) is not { Failure: null };

    private async Task<bool> ReadmitAsync(Listed listed, ulong store, CancellationToken cancellation)
    {
        var body = StoreQuestions.Encode(listed.Group.Value, store);
        var answers = await _host.Questions
            .AskAsync([listed.Store], Question.Readmission, body, _changeLimit, cancellation).ConfigureAwait(false);
        return answers.GetValueOrDefault(listed.Store) switch
        {
            [var isReplaced] => isReplaced > 0,
            [var code, .. var text] => throw Failure((RaftErrorCode)code, Encoding.UTF8.GetString(text)),
            _ => throw Failure(RaftErrorCode.Unavailable, $"store {listed.Store} does not answer"),
        };

        RaftException Failure(RaftErrorCode code, string reason) =>
            new(code, RequestOutcome.Unknown, $"Store {store} was not readmitted to group {listed.Group}: {reason}");
    }

    private async Task<byte[]> ReplaceAsync(GroupId group, StoreId store)
    {
        var (retries, stopping) = (new RequestRetries(_options.RequestTimeout, _host.Time), _host.Jobs.Stopping);
        var isLost = false;
        try
        {
            // A change that makes progress has no time limit.
            await retries.SendAsync(
                new GroupAccess.LocalChannel(group, _host),
                RepeatedRequest.Recognized,
                async (channel, limit) =>
                {
                    // The configuration of this store may be outdated.
                    await channel.Group.ReadAsync(new GroupAccess.Barrier(), ReadConsistency.Linearizable, limit)
                        .ConfigureAwait(false);
                    if (ChangeOf(channel.Group.Status.Configuration, store) is { } change)
                    {
                        isLost = true;
                        await channel.Group.ChangeMembershipAsync(change, stopping).ConfigureAwait(false);
                    }

                    return true;
                },
                stopping).ConfigureAwait(false);
            return [isLost ? (byte)1 : (byte)0];
        }
        catch (RaftException failure)
        {
            return [(byte)failure.Code, .. Encoding.UTF8.GetBytes(failure.Message)];
        }
        catch (OperationCanceledException)
        {
            return [(byte)RaftErrorCode.Stopped, .. "the store stops"u8];
        }
    }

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
            writer.Byte((byte)(status.Failure is not null ? Condition.Failed
                : status.Leader == ReplicaId.None ? Condition.Waiting
                : Condition.Led));
        }

        return writer.Finish();
    }

    private async Task<List<Listed>> AskAsync(ulong[] stores, ulong member, CancellationToken cancellation)
    {
        var answers = await _host.Questions
            .AskAsync(stores, Question.Groups, StoreQuestions.Encode(member), cancellation).ConfigureAwait(false);
        return Decode(answers);
    }

    private static List<Listed> Decode(Dictionary<ulong, byte[]> answers)
    {
        var all = new List<Listed>();
        foreach (var (store, bytes) in answers.OrderBy(answer => answer.Key))
        {
            for (var reader = new ByteReader(bytes); reader.HasMore;)
            {
                all.Add(new Listed(store, new GroupId(reader.UInt64()), (Condition)reader.Byte()));
            }
        }

        return all;
    }

    private readonly record struct Listed(ulong Store, GroupId Group, Condition Condition);

    private sealed record Findings(HashSet<GroupId> Missing, GroupId[] Lacking, HashSet<GroupId> Failed);
}
