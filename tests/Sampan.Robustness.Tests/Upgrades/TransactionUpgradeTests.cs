using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Base;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestClusters;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;
using static Sampan.KeyWrite;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>Purpose: a rolling upgrade switches transactions on, and earlier clients never see half a write.</summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class TransactionUpgradeTests(ITestOutputHelper output)
{
    private static readonly KeyWrite[] _transfer = [Add("ann", -10).IfAtLeast(10), Add("zoe", 10)];

    [EarlierReleaseFact(EarlierReleaseFactAttribute.Previous)]
    public async Task Transfers_are_refused_until_the_last_member_is_upgraded()
    {
        var previous = EarlierReleaseFactAttribute.ProgramOf(EarlierReleaseFactAttribute.Previous);
        using var cluster = new MemberCluster(previous);
        await cluster.ReadyAsync(0, 1, 2);
        var addresses = TransactionLoad.AddressesOf(cluster);
        using var client = TwoRegions.Connect(addresses);
        await TwoRegions.SplitAsync(client, "m", members: 3);
        await client.KeyValues().PutAsync("ann", "100");
        await UpgradeAsync(cluster, 0);
        await UpgradeAsync(cluster, 1);

        await AssertRefusedAsync(addresses[0], "member m2 runs an earlier release: upgrade it");
        await AssertRefusedAsync(addresses[2], "different versions of Sampan");
        var refusal = await Assert.ThrowsAsync<RpcException>(() => DebitAsync(addresses[2]));
        Assert.Contains("no change that this store knows", refusal.Status.Detail, StringComparison.Ordinal);

        await UpgradeAsync(cluster, 2);
        Assert.True((await client.KeyValues().WriteAsync(_transfer)).Succeeded);
        await DebitAsync(addresses[2]);
        using var old = new PreviousClient(addresses);
        Assert.Equal(("89", "10"), (await old.GetAsync("ann"), await old.AddAsync("zoe", 0)));
        await CrashAsync(CrashingCaller.AfterDecision);
        Assert.Equal(("79", "20"), (await old.GetAsync("ann"), await old.GetAsync("zoe")));
        await CrashAsync(CrashingCaller.AfterDecision);
        Assert.Equal("31", await old.AddAsync("zoe", 1));
        await CrashAsync(CrashingCaller.BeforeDecision);
        Assert.Equal(("31", "69"), (await old.GetAsync("zoe"), await old.GetAsync("ann")));
        await CrashAsync(CrashingCaller.AfterDecision);
        Assert.Matches(
            @"ann\W+59\W+zoe\W+41",
            await ChildProcess.OutputOfAsync(previous, "kv", "scan", "--endpoints", addresses[0]));

        async Task CrashAsync(byte step) => Assert.NotNull(
            await CrashingCaller.RunAsync(addresses, step, store => store.WriteAsync(_transfer).AsTask()));
    }

    [EarlierReleaseFact(EarlierReleaseFactAttribute.Transactions)]
    public async Task IfPresent_is_refused_until_the_last_member_is_upgraded()
    {
        const byte IfPresentTag = 106;
        using var cluster = new MemberCluster(
            EarlierReleaseFactAttribute.ProgramOf(EarlierReleaseFactAttribute.Transactions));
        await cluster.ReadyAsync(0, 1, 2);
        var addresses = TransactionLoad.AddressesOf(cluster);
        using var client = TwoRegions.Connect(addresses);
        await TwoRegions.SplitAsync(client, "m", members: 3);
        await client.KeyValues().WriteAsync(Put("ann", "100"), Put("zoe", "0"));
        await UpgradeAsync(cluster, 0);
        await UpgradeAsync(cluster, 1);
        var (debit, credit) = (_transfer[0], _transfer[1]);
        KeyWrite[][] writes = [[debit, credit.IfPresent()], [debit.IfPresent(), credit], [credit.IfPresent()]];

        await AssertRefusedAsync(addresses[0], "member m2 runs an earlier release: upgrade it", writes);
        await AssertRefusedAsync(addresses[2], "different versions of Sampan", writes);
        await Assert.ThrowsAsync<RpcException>(() => DebitAsync(addresses[0], IfPresentTag));
        await Assert.ThrowsAsync<RpcException>(() => DebitAsync(addresses[2], IfPresentTag));
        Assert.True((await client.KeyValues().WriteAsync(_transfer)).Succeeded);

        await UpgradeAsync(cluster, 2);
        Assert.True((await client.KeyValues().WriteAsync(writes[0])).Succeeded);
        await DebitAsync(addresses[2], IfPresentTag);
        Assert.Equal(["79", "20"], (await client.KeyValues().GetAsync(["ann", "zoe"])).Select(one => $"{one?.Value}"));
    }

    [EarlierReleaseFact(EarlierReleaseFactAttribute.Latest)]
    public async Task Transfers_continue_through_an_upgrade_from_version_0_3_its_rollback_and_its_finish()
    {
        var earlier = EarlierReleaseFactAttribute.ProgramOf(EarlierReleaseFactAttribute.Latest);
        using var cluster = new MemberCluster(earlier, _ => ["--defaults", "0.3"]);
        await cluster.ReadyAsync(0, 1, 2);
        using var client = TwoRegions.Connect(TransactionLoad.AddressesOf(cluster));
        await Bank.OpenAsync(client.KeyValues());
        var seeds = new Prng((ulong)RunSettings.Read("SAMPAN_SEED", 1));
        await using var load = new TransactionLoad(cluster, seeds, Bank.UseAsync);

        foreach (var program in (string[])[TestedProgram.Path, earlier, TestedProgram.Path])
        {
            for (var member = 0; member < 3; member++)
            {
                await load.ProgressAsync(calls: 300);
                await UpgradeAsync(cluster, member, program);
            }
        }

        var (code, said) = await cluster.RunAsync("upgrade", "finish");
        Assert.True(code == 0, said);
        await load.ProgressAsync(calls: 600);
        await load.StopAsync();
        await Bank.AuditAsync(client.KeyValues());
        output.WriteLine($"{load}");
    }

    private static async Task UpgradeAsync(MemberCluster cluster, int member, string? program = null)
    {
        await cluster.StopAsync(member);
        cluster.Members[member].Program = [program ?? TestedProgram.Path, "server"];
        cluster.Members[member].Start();
        await cluster.ReadyAsync(0, 1, 2);
    }

    // The request is { key: "ann", update: { add: -1, if_at_least: 1 } }. Another tag replaces `update`.
    private static async Task DebitAsync(string address, byte tag = 98)
    {
        var raw = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);
        var write = new Method<byte[], byte[]>(MethodType.Unary, "sampan.v1.Kv", "Write", raw, raw);
        using var channel = GrpcChannel.ForAddress(address);
        await channel.CreateCallInvoker()
            .AsyncUnaryCall(write, host: null, default, [10, 11, 10, 3, .. "ann"u8, tag, 4, 24, 1, 48, 2]);
    }

    private async Task AssertRefusedAsync(string address, string reason, KeyWrite[][]? writes = null)
    {
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [address],
            LearnsMembers = false,
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        foreach (var write in writes ?? [_transfer, [_transfer[0]], [Add("ann", -10), Add("zoe", 10)]])
        {
            var refusal = await Record.ExceptionAsync(() => client.KeyValues().WriteAsync(write).AsTask());
            output.WriteLine($"{refusal?.GetType().Name}: {refusal?.Message}");
            Assert.Contains(reason, refusal?.Message, StringComparison.Ordinal);
        }
    }
}
