using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Fixture;

/// <summary>
/// Starts stores that host a <see cref="CounterGroup"/> beside etcd's group, and changes the members.
/// </summary>
internal static class HostedStores
{
    /// <summary>Starts a store; without a counter, its program lacks the group.</summary>
    public static Task<TestStore> StartAsync(
        ServerOptions options, CounterGroup? counter, TimeProvider? time = null) =>
        new TestStore(options, moreGroups: counter is null ? [] : [counter.Hosted], time: time).StartAsync();

    /// <summary>The options of the only member of a new cluster.</summary>
    public static ServerOptions AloneOf(ServerOptions options) => options with { Members = [options.Self] };

    /// <summary>Adds a member with an empty disk to the cluster of a store, and starts it.</summary>
    public static async Task<TestStore> JoinAsync(
        TestStore at,
        ServerOptions options,
        CounterGroup? counter,
        bool isLearner = false,
        TimeProvider? time = null,
        TestStore? other = null)
    {
        // A member counts as started when the cluster knows its name.
        await at.Server.Published;
        ClusterMember[] others = other is null ? [] : [other.Options.Self];
        var joining = options with { IsNewCluster = false, Members = [at.Options.Self, .. others, options.Self] };
        await at.CallAsync<MemberAddRequest, MemberAddResponse>(
            new MemberAddRequest { PeerURLs = { ClusterMember.Text(joining.Self.PeerUrl) }, IsLearner = isLearner });
        var fitted = await new MemberStart(joining, new OsFileSystem(), new BootTimeProvider(), NullLogger.Instance)
            .FitAsync(CancellationToken.None);
        return await StartAsync(fitted, counter, time);
    }

    /// <summary>Removes a member.</summary>
    public static Task RemoveAsync(TestStore at, ServerOptions removed) =>
        at.CallAsync<MemberRemoveRequest, MemberRemoveResponse>(new MemberRemoveRequest { ID = removed.Self.Id });
}
