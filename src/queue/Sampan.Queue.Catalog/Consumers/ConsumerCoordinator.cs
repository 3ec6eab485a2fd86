using System.Globalization;
using Sampan.Base;
using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// Coordinates all consumer groups during one term of the catalog's leader. Requests and instants go in; answers and
/// commands come out in <see cref="Output"/>. Sessions and unfinished rebalances exist only here. One caller at a time.
/// </summary>
internal sealed class ConsumerCoordinator
{
    private const int IdPrefixLengthMax = 48;

    // Empty groups stay until the catalog has deleted them, so that their generations and revisions continue.
    private readonly SortedDictionary<string, ILiveGroup> _groups = new(StringComparer.Ordinal);

    // Invariant: each name is in _groups. Tenures are not stored, because a coordinator of 0.4 would not end them.
    private readonly Dictionary<string, long> _tenures = new(StringComparer.Ordinal);
    private readonly ulong _run;
    private long _lastId;
    private long _bytes;

    /// <summary>Continues with the memberships that the catalog has stored.</summary>
    /// <param name="stored">The result of <see cref="CopyMemberships"/>, after all commands of earlier terms.</param>
    /// <param name="run">A number that no other coordinator has had. It is a part of each new member ID.</param>
    /// <param name="now">The present instant.</param>
    public ConsumerCoordinator(IEnumerable<KeyValuePair<string, Membership>> stored, ulong run, Instant now)
    {
        _run = run;
        foreach (var (name, membership) in stored)
        {
            _groups[name] = membership.IsClassic()
                ? new LiveGroup(name, membership, Output, now)
                : new AssigningGroup(name, membership, this, now);
        }

        _bytes = _groups.Values.Sum(group => group.Bytes);
    }

    /// <summary>What the host has to do.</summary>
    public CoordinatorOutput Output { get; } = new();

    /// <summary>The topics whose partitions it assigns. The host sets it before each call.</summary>
    public CatalogView View { get; set; } = CatalogView.Empty;

    /// <summary>The number of consumer groups in memory, including empty ones.</summary>
    public int Count => _groups.Count;

    private long FreeBytes => ConsumerLimits.AllGroupsBytesMax - _bytes;

    /// <summary>Copies what a new coordinator needs, on the thread that applies commands.</summary>
    public static KeyValuePair<string, Membership>[] CopyMemberships(CatalogState state) =>
        [.. state.Consumers.Groups.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Membership))];

    /// <summary>Handles JoinGroup. The answer comes when all members have joined, or the rebalance times out.</summary>
    public void Join(long ticket, JoinRequest request, Instant now)
    {
        if (CheckJoin(request) is var error and not ConsumerError.None)
        {
            Output.RefuseJoin(ticket, request, error);
            return;
        }

        MaybeEndTenure(request.Group, request.Consumer);
        _groups.TryAdd(request.Group, new LiveGroup(request.Group, Membership.None, Output, now));
        var id = CreateId(request.Consumer);
        Change(request.Group, ticket, group => group.Join(ticket, request, id, FreeBytes, now));
    }

    /// <summary>Handles SyncGroup. The answer comes when the catalog has stored the assignments.</summary>
    public void Sync(long ticket, SyncRequest request, Instant now) =>
        Change(request.Member.Group, ticket, group => group.Sync(ticket, request, FreeBytes, now));

    /// <summary>Handles LeaveGroup for one member, of any generation.</summary>
    public void Leave(long ticket, MemberClaim member, Instant now) =>
        Change(member.Group, ticket, group => group.Leave(ticket, member, now));

    /// <summary>Handles Heartbeat.</summary>
    public ConsumerError Heartbeat(MemberClaim member, Instant now) =>
        _groups.GetValueOrDefault(member.Group)?.Heartbeat(member, now) ?? ConsumerError.UnknownMemberId;

    /// <summary>Handles ConsumerGroupHeartbeat. The answer comes when the catalog has stored what it says.</summary>
    public void Heartbeat(long ticket, MemberHeartbeat request, Instant now)
    {
        if (request.FindProblem() is var (error, message))
        {
            Output.Refuse(ticket, request, error, message);
            return;
        }

        if (request.Consumer.Id.Length == 0)
        {
            request = request with { Consumer = request.Consumer with { Id = CreateId(request.Consumer) } };
        }

        MaybeEndTenure(request.Group, request.Consumer);
        var known = _groups.GetValueOrDefault(request.Group);
        if (known is AssigningGroup group)
        {
            Change(request.Group, group, _ => group.Heartbeat(ticket, request, FreeBytes, now));
        }
        else if (request.Epoch != MemberHeartbeat.Joins)
        {
            Output.Refuse(ticket, request, ConsumerError.UnknownMemberId);
        }
        else if (known is null && (request.IsCatalogFull || Count >= ConsumerLimits.GroupsMax))
        {
            Output.Refuse(ticket, request, ConsumerError.GroupMaxSizeReached);
        }
        else
        {
            JoinClassic(ticket, request, known as LiveGroup ?? new(request.Group, Membership.None, Output, now), now);
        }
    }

    /// <summary>Returns a consumer group whose partitions the coordinator assigns, or null.</summary>
    public AssigningGroup? FindAssigning(string name) => _groups.GetValueOrDefault(name) as AssigningGroup;

    /// <summary>Returns the command for a commit that <see cref="CheckCommit"/> has just allowed.</summary>
    public ICommand<CatalogState, ConsumerError[]> PlanCommit(MemberClaim member, TopicOffsets[] topics) =>
        _groups.GetValueOrDefault(member.Group)?.FindConsumer(member.MemberId)?.Share is null
            ? new CommitOffsets(member.Group, member.Generation, topics)
            : new CommitMemberOffsets(member.Group, member.MemberId, member.Generation, topics);

    /// <summary>Decides whether the host may propose <see cref="CommitOffsets"/> for a caller.</summary>
    public ConsumerError CheckCommit(MemberClaim member, Instant now) =>
        _groups.GetValueOrDefault(member.Group)?.CheckCommit(member, now)
        ?? (member.Generation < 0 ? ConsumerError.None : ConsumerError.UnknownMemberId);

    /// <summary>Returns the phase of a consumer group. An unknown group is empty.</summary>
    public GroupPhase GetPhase(string name) => _groups.GetValueOrDefault(name)?.Phase ?? GroupPhase.Empty;

    /// <summary>Returns the present members of a consumer group, or null if it is empty or unknown.</summary>
    public Membership? FindMembers(string name) =>
        GetPhase(name) == GroupPhase.Empty ? null : _groups[name].ToMembership();

    /// <summary>
    /// Returns the <see cref="Tenure"/> of a consumer group, which begins with the first call. Returns null if a member
    /// keeps no records, or if the caller is no longer a member and so may have lost its partitions.
    /// </summary>
    public long? EnsureTenure(string name, string memberId)
    {
        if (_groups.GetValueOrDefault(name) is not { } group || group.FindConsumer(memberId) is null
            || !Array.TrueForAll(group.ToMembership().Members, Tenure.KeepsRecords))
        {
            return null;
        }

        if (!_tenures.TryGetValue(name, out var tenure))
        {
            tenure = _tenures[name] = Tenure.NumberOf(_run, ++_lastId);
        }

        return tenure;
    }

    /// <summary>Returns the names of the consumer groups that are not empty.</summary>
    public string[] ListActive() =>
        [.. _groups.Where(pair => pair.Value.Phase != GroupPhase.Empty).Select(pair => pair.Key)];

    /// <summary>Returns the empty consumer groups whose last membership the catalog has applied.</summary>
    public (string Name, long Revision)[] ListIdle() =>
    [
        .. _groups.Where(pair => pair.Value.IsIdle && pair.Value.SavedRevision == pair.Value.Revision)
            .Select(pair => (pair.Key, pair.Value.Revision)),
    ];

    /// <summary>Lets sessions and rebalances time out. The host calls it several times a second.</summary>
    public void Tick(Instant now)
    {
        foreach (var (name, group) in _groups.Where(pair => !pair.Value.IsIdle).ToArray())
        {
            Change(name, group, live => live.Tick(now));
        }
    }

    /// <summary>Whether a command whose proposal failed must be proposed again, because none has replaced it.</summary>
    public bool IsLatest(SaveMembership save) =>
        _groups.GetValueOrDefault(save.Group)?.Revision == save.Membership.Revision;

    /// <summary>Reports that a command of <see cref="CoordinatorOutput.Saves"/> was applied.</summary>
    public void Saved(SaveMembership save, Instant now)
    {
        if (_groups.TryGetValue(save.Group, out var group))
        {
            Change(save.Group, group, live => live.Saved(save.Membership.Revision, now));
            if (group is AssigningGroup { HasEnded: true })
            {
                _groups[save.Group] = new LiveGroup(save.Group, group.ToMembership(), Output, now);
            }
        }
    }

    /// <summary>Forgets a consumer group that the catalog deleted, unless it was used again since.</summary>
    public void Forget(string name, long revision)
    {
        if (_groups.GetValueOrDefault(name) is { IsIdle: true } group && group.Revision == revision)
        {
            _groups.Remove(name);
            _tenures.Remove(name);
        }
    }

    private bool MaybeEndTenure(string name, Consumer consumer) =>
        !Tenure.KeepsRecords(consumer) && _tenures.Remove(name);

    private string CreateId(Consumer consumer)
    {
        var client = string.Concat(consumer.ClientId
            .Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_')
            .Take(IdPrefixLengthMax));
        return string.Create(CultureInfo.InvariantCulture, $"{client}-{_run:x}-{++_lastId}");
    }

    // The first member of the consumer protocol joins. If it is refused, the classic members notice nothing.
    private void JoinClassic(long ticket, MemberHeartbeat request, LiveGroup classic, Instant now)
    {
        if (AssigningGroup.TryConvert(request.Group, classic, this, now) is not { } group)
        {
            const string Reason = "the group has classic members with their own assignor: stop them first";
            Output.Refuse(ticket, request, ConsumerError.UnsupportedAssignor, Reason);
            return;
        }

        Change(request.Group, classic, _ =>
        {
            group.Heartbeat(ticket, request, FreeBytes + classic.Bytes - group.Bytes, now);
            _groups[request.Group] = group.Replace(classic, now);
        });
    }

    private ConsumerError CheckJoin(JoinRequest request) => request.Consumer switch
    {
        _ when !ConsumerLimits.IsValidName(request.Group) => ConsumerError.InvalidGroupId,
        { SessionTimeoutMs: < ConsumerLimits.SessionTimeoutMsMin or > ConsumerLimits.SessionTimeoutMsMax } =>
            ConsumerError.InvalidSessionTimeout,
        { Protocols: var protocols } when protocols.Length > ConsumerLimits.ProtocolsMax
            || !ConsumerLimits.IsValidName(request.ProtocolType)
            || !protocols.All(protocol => ConsumerLimits.IsValidName(protocol.Name)) =>
            ConsumerError.InconsistentGroupProtocol,
        _ when (request.IsCatalogFull || Count >= ConsumerLimits.GroupsMax) && !_groups.ContainsKey(request.Group) =>
            ConsumerError.GroupMaxSizeReached,
        _ => ConsumerError.None,
    };

    private void Change(string name, long ticket, Action<ILiveGroup> change)
    {
        if (_groups.TryGetValue(name, out var group))
        {
            Change(name, group, change);
        }
        else
        {
            Output.Answers.Add(new ConsumerAnswer(ticket, ConsumerError.UnknownMemberId));
        }
    }

    private void Change(string name, ILiveGroup group, Action<ILiveGroup> change)
    {
        var before = group.Bytes;
        change(group);
        FindAssigning(name)?.Flush();
        _bytes += _groups[name].Bytes - before;

        // A group that never had a member is not in the catalog, so no deletion would remove it here.
        Forget(name, revision: 0);
    }
}
