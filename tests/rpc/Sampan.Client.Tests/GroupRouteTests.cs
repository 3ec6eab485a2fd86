using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Calls;
using Sampan.Testing;
using Sampan.TestSupport;
using Sampan.Wire;

namespace Sampan.Client.Tests;

/// <summary>Purpose: requests go to the leader if possible, and around endpoints that do not work.</summary>
public sealed class GroupRouteTests
{
    private readonly ManualTime _time = new();
    private readonly StoreEndpoint[] _endpoints = [New("http://a:1"), New("http://b:1"), New("http://c:1")];
    private readonly GroupRoute _route;

    public GroupRouteTests() => _route = new GroupRoute(_endpoints, _time);

    [Fact]
    public void Learned_members_follow_the_given_addresses_and_replace_removed_ones()
    {
        using var members = new MemberAddresses(_endpoints[..1], new SampanClientOptions(), _time);
        var route = new GroupRoute(_endpoints[..1], _time) { Members = members };

        // Behind a proxy, the member has another address than the client knows.
        members.Learn(_endpoints[0], ["http://inner:1", "http://b:1"]);
        Assert.Single(members.Current);

        members.Learn(_endpoints[0], ["http://a:1/", "http://b:1", "https://c:1", "http://localhost:1", "?"]);
        route.Answered(_endpoints[0], store: 1, leader: 2);
        Assert.Equal(("http://a:1", "http://b:1"), (route.Next([])?.Address, route.Next(_endpoints)?.Address));
        Assert.Equal(2, members.Current.Length);

        members.Learn(members.Current[1], ["http://b:1", "http://d:1"]);
        route.Answered(_endpoints[0], store: 1, leader: 1);
        Assert.Equal("http://b:1 http://d:1", string.Join(' ', members.Current.Select(one => one.Address)));
        Assert.Equal("http://b:1", route.Next([])?.Address);
    }

    [Fact]
    public void Learning_continues_after_the_application_has_failed_to_configure_a_channel()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var calls = 0;
        var options = new SampanClientOptions { Channel = _ => Assert.NotEqual(0, calls++) };
        var given = new StoreEndpoint("http://a:1", new ListingClient(), options.CreateHeaders());
        using var members = new MemberAddresses([given], options, _time);
        using var lines = new LogLines();

        members.Start(lines);
        Assert.Single(members.Current);
        _time.Advance(TimeSpan.FromSeconds(15));

        Assert.Equal(2, members.Current.Length);
        Assert.Single(lines.All);
    }

    [Fact]
    public void The_leader_is_found_and_preferred()
    {
        AssertOrder("abc");
        _route.Answered(_endpoints[0], store: 1, leader: 3);

        // Store 3 may be at an address that has not answered yet.
        AssertOrder("bca");
        _route.Answered(_endpoints[1], store: 2, leader: 3);
        AssertOrder("cba");
        _route.Answered(_endpoints[2], store: 3, leader: 3);
        AssertOrder("cab");
        _route.Answered(_endpoints[2], store: 3, leader: 2);
        AssertOrder("bca");
    }

    [Fact]
    public void A_leader_at_no_address_is_not_searched_for_ever()
    {
        for (var i = 0; i < 3; i++)
        {
            _route.Answered(_endpoints[i], store: (ulong)i + 1, leader: 9);
        }

        AssertOrder("cab");
    }

    [Fact]
    public void An_endpoint_that_failed_is_avoided_for_a_while()
    {
        _route.Answered(_endpoints[0], store: 1, leader: 1);
        _route.Failed(_endpoints[0]);
        AssertOrder("bca");
        _time.Advance(TimeSpan.FromSeconds(1));
        _route.Failed(_endpoints[1]);
        AssertOrder("cab");
        _time.Advance(TimeSpan.FromMinutes(1));
        AssertOrder("abc");
    }

    [Fact]
    public void An_elected_leader_is_tried_although_it_failed_before()
    {
        _route.Answered(_endpoints[1], store: 2, leader: 1);
        _route.Failed(_endpoints[1]);
        _route.Answered(_endpoints[0], store: 1, leader: 2);
        AssertOrder("bac");
    }

    private static StoreEndpoint New(string address) =>
        new(address, new Groups.GroupsClient(GrpcChannel.ForAddress(address)));

    private void AssertOrder(string expected)
    {
        var tried = new List<StoreEndpoint>();
        while (_route.Next(tried) is { } next)
        {
            tried.Add(next);
        }

        Assert.Equal(expected, string.Concat(tried.Select(endpoint => endpoint.Address["http://".Length])));
    }

    private sealed class ListingClient : Groups.GroupsClient
    {
        public override AsyncUnaryCall<AddressesResponse> AddressesAsync(
            AddressesRequest request, CallOptions options) => new(
            Task.FromResult(new AddressesResponse { Urls = { "http://a:1", "http://b:1" } }),
            Task.FromResult(new Metadata()),
            () => default,
            () => [],
            () => { });
    }
}
