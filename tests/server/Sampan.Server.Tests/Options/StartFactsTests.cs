using Sampan.Server.Members;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: the rules of a start hold for every combination of its facts.</summary>
public sealed class StartFactsTests
{
    // Only a directory with a store has members, and only a recorded peer can be listed or miss an address.
    private static IEnumerable<StartFacts> All => Enumerable.Range(0, 1 << 8)
        .Select(bits => new StartFacts
        {
            HasStore = (bits & 1) != 0,
            HasMembers = (bits & 2) != 0,
            IsNew = (bits & 4) != 0,
            HasGivenIds = (bits & 8) != 0,
            IsOnlyFounder = (bits & 16) != 0,
            HasUnannouncedAddress = (bits & 32) != 0,
            IsRenamed = (bits & 64) != 0,
            ListsPeer = (bits & 128) != 0,
        })
        .Where(facts => facts is not { HasStore: false, HasMembers: true })
        .Where(facts => facts is not { HasMembers: false, HasUnannouncedAddress: true });

    [Fact]
    public void An_empty_directory_founds_or_joins_as_the_state_says() => AssertAll(
        facts => !facts.HasStore, facts => facts.IsNew ? StartPath.AsGiven : StartPath.Join);

    [Fact]
    public void A_member_at_its_recorded_address_resumes_whatever_the_settings_are() => AssertAll(
        facts => facts is { HasMembers: true, HasUnannouncedAddress: false }, _ => StartPath.Resume);

    [Fact]
    public void A_member_that_has_moved_with_its_name_and_its_peers_resumes() => AssertAll(
        facts => facts is { HasMembers: true, IsRenamed: false, ListsPeer: true }, _ => StartPath.Resume);

    [Fact]
    public void A_store_founds_a_cluster_only_with_its_own_ids() => AssertAll(
        facts => facts is { HasStore: true, HasMembers: false, HasGivenIds: false },
        facts => facts is { IsNew: true, IsOnlyFounder: false } ? StartPath.OtherFounders : StartPath.Resume);

    [Fact]
    public void A_copy_with_another_name_never_starts() => AssertAll(
        facts => facts is { HasUnannouncedAddress: true, IsRenamed: true }, _ => StartPath.RenamedCopy);

    [Fact]
    public void A_copy_that_lists_no_peer_never_starts() => AssertAll(
        facts => facts is { HasUnannouncedAddress: true, IsRenamed: false, ListsPeer: false }, _ => StartPath.LoneCopy);

    private static void AssertAll(Func<StartFacts, bool> applies, Func<StartFacts, StartPath> expected)
    {
        Assert.Contains(All, facts => applies(facts));
        Assert.All(All.Where(applies), facts => Assert.Equal(expected(facts), facts.Decide()));
    }
}
