using Sampan.Base;
using Sampan.Model;
using Sampan.Simulation.Tests.Scenarios;

namespace Sampan.Simulation.Tests.LostMajority;

/// <summary>
/// Switches between two sites again and again while clients write, with a round trip of 30 ms between the sites. A
/// planned switch must lose nothing. A recovery must keep what the learner has applied, and fence the old site.
/// </summary>
internal sealed class SiteSimulation
{
    private const int Switches = 3, SiteStores = 3;

    private readonly Prng _prng;
    private readonly ScenarioCluster _cluster;

    public SiteSimulation(ulong seed)
    {
        _prng = new Prng(seed);

        // Like the members of a server, a store that joins again gets a new ID.
        _cluster = new ScenarioCluster(_prng.Fork(), SiteStores * (Switches + 1));
        _cluster.Network.Distance = (one, other) =>
            TimeSpan.FromMilliseconds((one.Value - 1) / SiteStores == (other.Value - 1) / SiteStores ? 0 : 15);
    }

    public long Events => _cluster.Timeline.EventCount;

    public void Run()
    {
        var sites = _cluster.Stores.Chunk(SiteStores).ToArray();
        Array.ForEach(sites[0], store => store.Start(Configuration.Of(sites[0].Select(MemberOn), [])));
        _cluster.BeginToWrite();
        Write(sites[0]);
        var isPlanned = _prng.Chance(1, 2);
        foreach (var (old, next) in sites.Zip(sites.Skip(1)))
        {
            Join(next[0]);
            Separate(old, next[0], isParted: true);
            Write(old);
            Separate(old, next[0], isParted: false);
            Disturb([.. old, next[0]]);
            if (isPlanned)
            {
                Switch(old, next);
            }
            else
            {
                Recover(old, next);
            }

            Write(next);
            Check(next);
            isPlanned = !isPlanned && _prng.Chance(3, 4);
        }
    }

    private static Member MemberOn(ScenarioStore store) => new(new ReplicaId(store.Id.Value), store.Id);

    private void Switch(ScenarioStore[] old, ScenarioStore[] next)
    {
        _cluster.Targets = [.. old, .. next];
        Promote(next[0]);
        Grow(next);
        foreach (var (number, store) in old.Index())
        {
            Disturb([.. old[number..], .. next]);
            Change(MembershipChange.Remove(store.Id), members => !members.Contains(MemberOn(store).Replica));
            store.LosePower();
        }
    }

    private void Recover(ScenarioStore[] old, ScenarioStore[] next)
    {
        var learner = next[0];
        Separate(old, learner, isParted: true);
        Write(old);
        var applied = learner.Machine.Places.ToArray();
        learner.LosePower();

        // The old site has either lost its power, or is only cut off.
        _cluster.Targets = [];
        var stopped = _prng.Chance(1, 2) ? old : [];
        Array.ForEach(stopped, store => store.LosePower());
        _cluster.RunFor(TimeSpan.FromSeconds(3));
        var last = Assert.Single(learner.Look().Groups).Last;
        learner.Recover();

        // An entry of a deposed leader can be at the end of the learner's log.
        var lost = _cluster.Acknowledged.Where(write => write.Value.Index > last.Index || write.Value.Term > last.Term)
            .Select(write => write.Key).ToList();
        lost.ForEach(value => _cluster.Acknowledged.Remove(value));
        learner.Start(initial: null);
        Write([learner]);
        Assert.Equal(applied, learner.Machine.Places.Take(applied.Length));

        Array.ForEach(stopped, store => store.Start(initial: null));
        _cluster.RunFor(_prng.NextBelow(TimeSpan.FromSeconds(1)));
        Separate(old, learner, isParted: false);
        _cluster.RunUntil(
            () => old.All(store => store.Group?.Status is { Failure: not null, IsLeader: false }),
            "the old site is fenced");
        Assert.DoesNotContain(learner.Machine.Places, place => lost.Contains(place.Value));
        Array.ForEach(old, store => store.LosePower());
        Grow(next);
    }

    private void Grow(ScenarioStore[] site)
    {
        foreach (var store in site[1..])
        {
            Join(store);
            Promote(store);
        }
    }

    private void Join(ScenarioStore store)
    {
        var member = MemberOn(store);
        store.Start(initial: null);
        Change(MembershipChange.AddLearner(member), members => members.Contains(member.Replica));
        var index = _cluster.Stores.Max(one => one.Group?.Status.LastIndex);
        _cluster.RunUntil(() => store.Group?.Status.AppliedIndex >= index, "the learner catches up");
    }

    private void Promote(ScenarioStore store) =>
        Change(MembershipChange.Promote(store.Id), members => members.IsVoter(MemberOn(store).Replica));

    // An attempt can take effect although it has failed.
    private void Change(MembershipChange change, Predicate<Configuration> isDone)
    {
        for (var attempt = 0; attempt < 500; attempt++)
        {
            var leader = _cluster.Stores.Select(store => store.Group).Where(group => group?.Status.IsLeader == true)
                .MaxBy(group => group?.Status.Term);
            if (leader?.Status is { IsConfigurationCommitted: true, Configuration: { IsJoint: false } members })
            {
                if (isDone(members))
                {
                    return;
                }

                var asked = leader.ChangeMembershipAsync(change, CancellationToken.None).AsTask();
                _cluster.RunUntil(() => asked.IsCompleted, "a change of members ends");
            }

            _cluster.RunFor(TimeSpan.FromMilliseconds(50));
        }

        Assert.Fail($"a change is not done: {_cluster.Describe()}");
    }

    private void Disturb(ScenarioStore[] stores)
    {
        var store = stores[_prng.NextBelow(stores.Length)];
        _cluster.RunFor(_prng.NextBelow(TimeSpan.FromMilliseconds(200)));
        store.LosePower();
        _cluster.RunFor(_prng.NextBelow(TimeSpan.FromMilliseconds(300)));
        store.Start(initial: null);
    }

    private void Separate(ScenarioStore[] site, ScenarioStore learner, bool isParted) =>
        Array.ForEach(site, store => _cluster.Network.Part(store.Id, learner.Id, isParted));

    private void Write(ScenarioStore[] stores)
    {
        _cluster.Targets = stores;
        _cluster.RunUntilWritten(5 + _prng.NextBelow(60), "a site takes writes alone");
    }

    private void Check(ScenarioStore[] site)
    {
        _cluster.Targets = [];
        _cluster.RunUntil(
            () => site.All(store => store.Group?.Status.AppliedIndex == site.Max(one => one.Group?.Status.LastIndex)),
            "the stores of the site are equal");
        Array.ForEach(site, _cluster.AssertAll);
        _cluster.Targets = site;
    }
}
