using Google.Protobuf;
using Grpc.Core;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using Sampan.Wire;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: programs in other languages use the key-value store with nothing but <c>kv.proto</c>.</summary>
[Trait("Level", "Slow")]
public sealed class KvServiceTests : IDisposable
{
    private const string Program =
        """
        const grpc = require('@grpc/grpc-js');
        const loader = require('@grpc/proto-loader');
        const file = loader.loadSync('KV_PROTO', { keepCase: true, longs: Number, defaults: true });
        const Kv = grpc.loadPackageDefinition(file).sampan.v1.Kv;
        const client = new Kv(process.argv[1], grpc.credentials.createInsecure());
        const call = (name, request) => new Promise((done, fail) =>
          client[name](request, (error, answer) => error ? fail(error) : done(answer)));
        const bytes = Buffer.from;
        const show = keys => keys.map(one => one.key + '=' + one.value).join();
        (async () => {
          const first = await call('Write', { operations: [
            { key: bytes('user/1'), put: bytes('ada'), if_absent: true }, { key: bytes('sum'), add: 5 }] });
          console.log('write', first.succeeded);
          const second = await call('Write', { operations: [
            { key: bytes('user/1'), append: bytes('!'), if_revision: first.revision, return_previous: true }] });
          console.log('append', second.succeeded, show(second.previous));
          const late = await call('Write', { operations: [
            { key: bytes('user/2'), put: bytes('x') },
            { key: bytes('user/1'), delete: true, if_value: bytes('ada') }] });
          console.log('condition', late.succeeded, late.failed_condition);
          const found = await call('Get', { key: bytes('user/1') });
          console.log('get', show([found.found]), (await call('Get', { key: bytes('none') })).found);
          const page = await call('Scan', { limit: 1 });
          console.log('scan', show(page.found), page.next.toString());
          console.log('rest', show((await call('Scan', { start: page.next, keys_only: true })).found));
          console.log('prefix', show((await call('Scan', { prefix: bytes('su') })).found));
          for (const operation of [{ key: bytes('user/1'), add: 1 }, { put: bytes('x') }, { key: bytes('a') }]) {
            await call('Write', { operations: [operation] }).catch(error =>
              console.log(error.code, error.details, error.metadata.get('sampan-outcome')[0]));
          }
          client.close();
        })();
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kv-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_key_gets_a_time_to_live_and_is_counted()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("ready", "yes");
        var key = ByteString.CopyFromUtf8("a");

        var refusal = await Assert.ThrowsAsync<RpcException>(() => PutAsync(0));
        await PutAsync(86_400_000);

        Assert.StartsWith("ttl_ms is 0; it must be above 0", refusal.Status.Detail, StringComparison.Ordinal);
        var found = await CallAsync(store, "Get", new GetRequest { Key = key });
        Assert.NotEqual(0, GetResponse.Parser.ParseFrom(found).Found.ExpiresAtMs);
        var counted = await CallAsync(store, "Scan", new ScanRequest { CountOnly = true });
        Assert.Equal(1, ScanResponse.Parser.ParseFrom(counted).Count);

        Task PutAsync(long life) => CallAsync(
            store, "Write", new WriteRequest { Operations = { new Operation { Key = key, Put = key, TtlMs = life } } });
    }

    [Fact]
    public async Task A_write_has_keys_of_two_regions_conditions_on_numbers_and_kept_expiry_times()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using var store = await new TestStore(options).StartAsync();
        using var client = TwoRegions.Connect(options.ClientUrls);
        await TwoRegions.SplitAsync(client, "m");

        Assert.Equal(1U, (await WriteAsync("'add':1", "'if_present':{'add':1,'if_at_least':0}")).FailedCondition);
        Assert.True((await WriteAsync("'update':{'add':50,'ttl_if_new_ms':86400000}", "'add':0")).Succeeded);
        var expiry = Assert.NotNull((await client.KeyValues().GetAsync("a"))?.ExpiresAt);
        await WriteAsync("'update':{'add':-30,'if_at_least':30,'ttl_if_new_ms':1}", "'if_present':{'add':30}");
        var refused = await WriteAsync("'update':{'add':-30,'if_at_least':30}", "'add':30");
        Assert.True(refused is { Succeeded: false, HasFailedCondition: true, FailedCondition: 0 });
        Assert.Equal(1U, (await WriteAsync("'add':1", "'update':{'check':true,'if_at_most':29}")).FailedCondition);
        var read = await WriteAsync(
            "'update':{'put':'','keep_expiry':true},'return_previous':true", "'check':true,'return_previous':true");

        Assert.False(read.HasFailedCondition);
        Assert.Equal("20 30", string.Join(' ', read.Previous.Select(one => one.Value.ToStringUtf8())));
        Assert.Equal(expiry, (await client.KeyValues().GetAsync("a"))?.ExpiresAt);
        (string Fields, string Reason)[] mistakes =
        [
            ("'update':{'if_at_least':1}", "no change"), ("'check':true,'ttl_ms':1", "stores no value"),
            ("'update':{'add':1,'if_at_most':1},'if_absent':true", "two conditions"),
            ("'if_present':{'add':1},'if_absent':true", "has if_present"), ("'if_present':{}", "no change"),
            ("'update':{'delete':true,'keep_expiry':true}", "stores no value"),
            ("'update':{'add':1,'keep_expiry':true},'ttl_ms':1", "only one of"),
            ("'update':{'add':1,'ttl_if_new_ms':0}", "ttl_if_new_ms is 0"),
            ("'update':{'check':true,'if_at_least':0}", "not a number"),
        ];
        foreach (var (fields, reason) in mistakes)
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(() => WriteAsync(fields, "'add':1"));
            Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
            Assert.Contains(reason, refusal.Status.Detail, StringComparison.Ordinal);
        }

        Assert.Equal(30, await client.KeyValues().AddAsync("z", 0));

        // The keys are "a" and "z".
        async Task<WriteResponse> WriteAsync(string first, string second)
        {
            var json = $"{{'operations':[{{'key':'YQ==',{first}}},{{'key':'eg==',{second}}}]}}".Replace('\'', '"');
            return WriteResponse.Parser.ParseFrom(await CallAsync(store, "Write", WriteRequest.Parser.ParseJson(json)));
        }
    }

    [JavaScriptClientFact]
    public async Task JavaScript_reads_and_writes_keys()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("ready", "yes");
        var proto = Path.Combine(RepositoryRoot.Path, "src/rpc/Sampan.Protocol/wire/sampan/v1/kv.proto");
        const string Expected =
            """
            write true
            append true user/1=ada
            condition false 1
            get user/1=ada! null
            scan sum=5 user/1
            rest user/1=
            prefix sum=5
            3 The value of "user/1" is not a number, or the sum is too large. 0
            3 The key has 0 bytes; it must have 1 to 4,096. 0
            3 An operation has no change that this store knows: put, append, add, delete or check. 0

            """;
        Assert.Equal(Expected, await JavaScriptClient.RunAsync(
            Program.Replace("KV_PROTO", proto, StringComparison.Ordinal), new Uri(store.Options.ClientUrls[0])));
    }

    private static async Task<byte[]> CallAsync(TestStore store, string name, IMessage request)
    {
        var raw = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "sampan.v1.Kv", name, raw, raw);
        return await store.Channel.CreateCallInvoker().AsyncUnaryCall(method, null, default, request.ToByteArray());
    }
}
