using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Store.Tests.Joining;

/// <summary>
/// Purpose: a store that no other one lists can join a running group, whatever its ID and whichever stores it lists.
/// </summary>
[Trait("Level", "Slow")]
public sealed class JoiningTests : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("sampan-joining").FullName;
    private JoiningStore[] _members;

    /// <summary>Creates stores 2, 3 and 4, which do not run yet.</summary>
    public JoiningTests() => _members = [new(2, _path), new(3, _path), new(4, _path)];

    /// <summary>The stores know each other's addresses only from their settings.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task A_store_joins_whatever_its_ID(ulong number)
    {
        _members = [.. _members.Select(store => new JoiningStore(store.Id.Value, _path) { Advertises = false })];
        await StartMembersAsync();
        using var added = new JoiningStore(number, _path) { Advertises = false };
        added.Start(_members);

        await ChangeAsync(MembershipChange.AddLearner(added.Member));

        Assert.Equal(2, await added.AddAsync(1));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    public async Task A_store_joins_although_it_does_not_list_the_leader(ulong number, bool asVoter)
    {
        await StartMembersAsync();
        var follower = _members.First(store => !store.IsLeader);
        using var added = new JoiningStore(number, _path);
        added.Start(follower);

        await ChangeAsync(asVoter
            ? MembershipChange.AddVoter(added.Member)
            : MembershipChange.AddLearner(added.Member));

        Assert.Equal(2, await added.AddAsync(1));
    }

    /// <summary>The follower accepts the store at once, because its settings name it.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task A_store_joins_although_only_a_follower_knows_it(ulong number)
    {
        await StartMembersAsync();
        using var added = new JoiningStore(number, _path);
        var follower = _members.First(store => !store.IsLeader);
        follower.Stop();
        follower.Start([added, .. _members]);
        added.Start(follower);

        await ChangeAsync(MembershipChange.AddVoter(added.Id));

        Assert.Equal(2, await added.AddAsync(1));
    }

    /// <summary>The leader joined later, so the settings of the founders do not name it.</summary>
    [Fact]
    public async Task A_founder_that_lost_its_disk_returns_with_its_old_settings()
    {
        await StartMembersAsync();
        var founders = _members;
        using var added = new JoiningStore(5, _path);
        added.Start(founders[0]);
        await ChangeAsync(MembershipChange.AddVoter(added.Member));
        _members = [.. founders, added];
        await LeadAsync(added);
        var lost = founders[2];
        lost.Wipe();
        lost.Start(founders);
        await lost.Groups.CreateAsync(JoiningStore.Group, Initial(founders), CancellationToken.None);

        await ChangeAsync(MembershipChange.Replace(lost.Id, lost.Id));

        Assert.Equal(2, await lost.AddAsync(1));
        Assert.Equal(4, added.Client.Status?.Configuration.Voters.Length);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(5, false)]
    [InlineData(1, true)]
    [InlineData(5, true)]
    public async Task A_store_that_lists_no_other_one_joins_if_the_change_names_its_address(ulong number, bool asVoter)
    {
        await StartMembersAsync();
        using var added = new JoiningStore(number, _path);
        added.Start();

        var member = new Member(ReplicaId.None, added.Id) { Address = added.Address };
        await ChangeAsync(asVoter ? MembershipChange.AddVoter(member) : MembershipChange.AddLearner(member));

        Assert.Equal(2, await added.AddAsync(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task All_stores_find_each_other_again_with_their_old_settings(ulong number)
    {
        await StartMembersAsync();
        using var added = new JoiningStore(number, _path);
        added.Start(_members[0]);
        await ChangeAsync(MembershipChange.AddLearner(added.Member));
        Assert.Equal(2, await added.AddAsync(1));
        await ChangeAsync(MembershipChange.AddVoter(added.Member));

        // With two of four voters missing, nothing is committed without the new one.
        Array.ForEach([added, .. _members], store => store.Stop());
        StartMembers(except: _members[0]);
        added.Start();

        Assert.Equal(3, await added.AddAsync(1));
    }

    /// <summary>The store moves, then the others, which still have its former address in their settings.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_store_that_moved_is_found_also_after_a_restart_of_the_others(int index)
    {
        await StartMembersAsync();
        var (moved, others) = (_members[index], _members.Where((_, i) => i != index).ToArray());
        var old = _members.Select(store => (store.Id, store.Address)).ToDictionary();
        moved.Stop();
        moved.Move();
        moved.Start(others);
        Assert.Equal(2, await moved.AddAsync(1));
        await UntilRecordedAsync(moved);

        // The moved store lists no other store, so the others must find it.
        Array.ForEach(_members, store => store.Stop());
        moved.Start();
        Array.ForEach(others, store => store.StartWith(old));

        Assert.Equal(3, await moved.AddAsync(1));
    }

    /// <summary>Stops the stores and deletes their files.</summary>
    public void Dispose()
    {
        Array.ForEach(_members, store => store.Dispose());
        Directory.Delete(_path, recursive: true);
    }

    private async Task StartMembersAsync()
    {
        StartMembers(except: null);

        var initial = Initial(_members);
        foreach (var store in _members)
        {
            await store.Groups.CreateAsync(JoiningStore.Group, initial, CancellationToken.None);
        }

        Assert.Equal(1, await _members[0].AddAsync(1));
    }

    private void StartMembers(JoiningStore? except)
    {
        foreach (var store in _members.Where(store => store != except))
        {
            store.Start([.. _members.Where(other => other != store)]);
        }
    }

    private static Configuration Initial(JoiningStore[] founders) =>
        Configuration.Of(founders.Select(store => store.Member), []);

    private async Task LeadAsync(JoiningStore wanted)
    {
        while (!wanted.IsLeader)
        {
            try
            {
                if (wanted.Groups.TryGet(JoiningStore.Group, out var group))
                {
                    await group.TransferLeadershipAsync(wanted.Member.Replica, CancellationToken.None);
                }
            }
            catch (RaftException failure) when (failure.Outcome == RequestOutcome.NotApplied)
            {
                // There is no leader at this moment, or another transfer is in progress.
            }

            await _members[0].AddAsync(0);
        }
    }

    private async Task UntilRecordedAsync(JoiningStore moved)
    {
        while (!_members.All(store => store.Client.Status?.Configuration.Members.ToArray()
            .Any(member => member.Address == moved.Address) == true))
        {
            await moved.AddAsync(0);
        }
    }

    // Only the leader accepts a change.
    private async Task ChangeAsync(MembershipChange change)
    {
        while (true)
        {
            var leader = Array.Find(_members, store => store.IsLeader);
            try
            {
                if (leader is not null && leader.Groups.TryGet(JoiningStore.Group, out var group))
                {
                    await group.ChangeMembershipAsync(change, CancellationToken.None);
                    return;
                }
            }
            catch (RaftException failure) when (failure.Outcome == RequestOutcome.NotApplied
                && failure.Code != RaftErrorCode.InvalidChange)
            {
                // There is another leader, or another change is in progress.
            }

            await _members[0].AddAsync(0);
        }
    }
}
