using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests;

/// <summary>The quick level's only fault of real processes. <see cref="NothingLostTests"/> adds load.</summary>
[Collection(MemberCluster.TestsName)]
public sealed class KilledLeaderTests
{
    [Fact]
    public async Task Acknowledged_writes_survive_a_kill_of_the_leader()
    {
        using var cluster = new MemberCluster();
        await cluster.ReadyAsync(0, 1, 2);
        var leader = await cluster.LeaderAsync();
        string[] keys = [.. Enumerable.Range(10, 20).Select(number => $"key/{number}")];
        await Task.WhenAll(keys[..10].Select(key => PutAsync(leader, key)));

        cluster.Members[leader].Kill();
        await Task.WhenAll(keys[10..].Select(key => PutAsync((leader + 1) % 3, key)));
        cluster.Members[leader].Start();
        await cluster.ReadyAsync(leader);

        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("key/"), RangeEnd = ByteString.CopyFromUtf8("l") };
        for (var member = 0; member < 3; member++)
        {
            var found = await CallAsync<RangeRequest, RangeResponse>(member, all);
            Assert.Equal(keys, found.Kvs.Select(one => one.Value.ToStringUtf8()), StringComparer.Ordinal);
        }

        Task PutAsync(int member, string key) => CallAsync<PutRequest, PutResponse>(
            member, new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(key) });

        Task<TResponse> CallAsync<TRequest, TResponse>(int member, TRequest request)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() => AvailableCall.RunAsync(() =>
            {
                cluster.AssertNoCrash();
                return cluster.CallAsync<TRequest, TResponse>(member, request);
            });
    }
}
