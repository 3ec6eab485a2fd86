using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Health;
using Sampan.Model;
using Sampan.Protocol.Etcd;
using Sampan.Server.Tests.Fixture;
using Sampan.Server.Tests.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: a member with a hung or full disk does no more harm than a stopped member.</summary>
public sealed class SickMemberTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-sick-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_others_take_over_all_parts_from_a_hung_disk_and_name_the_fault()
    {
        var options = QueueMembers.OptionsOf(3, _folder);
        var files = Array.ConvertAll(options, _ => new FailingFiles());
        var members = options.Zip(files, (one, disk) => new TestStore(one, disk)).ToArray();
        await using var cluster = await TestCluster.StartAsync(members);
        var topic = await HealthCalls.UseAllPartsAsync(members[0]);
        var index = -1;
        await QueueMembers.UntilAsync(
            () => (index = Array.FindIndex(members, one => one.Server.Queue.Leads(new(topic.Regions[0])))) >= 0);
        var (sick, well) = (members[index], members[(index + 1) % 3]);
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [sick.Options.ClientUrls[0], well.Options.ClientUrls[0]],
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(members));
        using var socket = new KafkaSocket(sick);
        try
        {
            files[index].IsHung = true;
            await well.PutAsync("begins", "a write");
            await QueueMembers.UntilAsync(() => !sick.Server.Host.Groups.List().Any(group => group.Status.IsLeader));
            await producer.ProduceAsync(new Confluent.Kafka.TopicPartition(topic.Name, 0), new() { Value = "during" });
            await client.KeyValues().PutAsync("during", "the fault");
            await HealthCalls.UntilAsync(
                well, "/problems", $"\"disk_stalled\",\"severity\":\"critical\",\"subject\":\"{sick.Options.Name}\"");
            Assert.Null(await socket.ReceiveAsync());
            var refusal = await Assert.ThrowsAsync<RpcException>(
                () => sick.CallAsync<PutRequest, PutResponse>(new() { Key = ByteString.CopyFromUtf8("a") }));
            Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
            Assert.Equal("there is no connection available", refusal.Status.Detail);
            await HealthCalls.UntilAsync(sick, "/readyz/linearizable_read", "does not respond");
            var (status, _) = await HealthCalls.GetAsync(well, "/safe-to-stop");
            Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        }
        finally
        {
            files[index].IsHung = false;
        }

        await sick.Lines.WhenAsync("serves clients again");
        await HealthCalls.UntilAsync(well, "/safe-to-stop", "is safe to stop");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_member_without_a_majority_closes_its_Kafka_connections()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(2, _folder));
        await cluster.Stores[0].PutAsync("has", "a leader");
        using var socket = new KafkaSocket(cluster.Stores[0]);
        await cluster.Stores[1].Server.StopAsync();
        Assert.Null(await socket.ReceiveAsync().WaitAsync(TimeSpan.FromMinutes(3), cluster.Stores[0].Server.Host.Time));
        await HealthCalls.UntilAsync(cluster.Stores[0], "/problems", "no_majority");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_backup_uses_the_next_endpoint_if_the_first_one_finds_no_leader()
    {
        await using var alone = await new TestStore(TestStore.OptionsOf(2, _folder)[0]).StartAsync();
        await using var well = await new TestStore(TestStore.OptionsOf(1, Path.Combine(_folder, "b"))[0]).StartAsync();
        await well.PutAsync("has", "a leader");
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [alone.Options.ClientUrls[0], well.Options.ClientUrls[0]],
            RequestTimeout = TimeSpan.FromMinutes(1),
        });

        Assert.NotEmpty(await client.Group(0).ReadBackupAsync(CancellationToken.None).ToListAsync());
    }

    [Theory]
    [InlineData(3, 2, 2)]
    [InlineData(3, 1, 0)]
    [InlineData(2, 1, 0)]
    [InlineData(4, 2, 0)]
    [InlineData(5, 3, 3)]
    public void Only_a_majority_takes_over(int voters, int healthy, int successors)
    {
        var members = Composition.StoreHost.VotersOn(Enumerable.Range(1, voters).Select(id => (ulong)id));
        var better = Enumerable.Range(1, healthy).Select(id => (ulong)id).Append(9UL).ToHashSet();
        Assert.Equal(
            Enumerable.Range(1, successors).Select(id => new ReplicaId((ulong)id)),
            DiskHealth.FindSuccessors(members, better));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(7, true)]
    [InlineData(40, true)]
    public void Among_equally_slow_disks_a_stalled_one_never_finds_a_healthy_one(int checksPerSync, bool stalls)
    {
        const int Lag = 3;
        var (early, late, hasStalled) = (new LogStall(), new LogStall(), false);
        for (var check = 0; check < 300; check++)
        {
            early.Check(RoundAt(check));
            late.Check(RoundAt(check - Lag));
            Assert.True((!early.IsStalled || late.IsSlow) && (!late.IsStalled || early.IsSlow), $"at check {check}");
            hasStalled |= early.IsStalled;
        }

        Assert.Equal((stalls, false), (hasStalled, early.IsSlow));

        int RoundAt(int check) => check is >= 0 and < 200 ? 1 + (check / checksPerSync) : 0;
    }
}
