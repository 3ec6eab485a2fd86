using Google.Protobuf;
using Sampan.Cli.Tests;
using Sampan.Etcd.Users;
using Sampan.Protocol.Etcd;
using Sampan.Server.Tests.Queue;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Tests;

/// <summary>Purpose: the audit log tells who deleted or copied data, and clients cannot flood it.</summary>
public sealed class AuditTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-audit-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Requests_of_all_protocols_are_logged()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        var address = member.Options.ClientUrls[0];
        using var kafka = new KafkaSocket(member);
        using var client = new SampanClient(
            new SampanClientOptions { Addresses = [address], RequestTimeout = TimeSpan.FromMinutes(1) });
        await kafka.CreateTopicAsync("a");
        await kafka.CreateTopicAsync("b.g.dead");
        await kafka.ProduceAsync("a");
        await kafka.ProduceAsync("b.g.dead");
        await RunAsync("kv put k v");
        Assert.DoesNotContain(member.Lines.All, line => line.Contains(" requested ", StringComparison.Ordinal));
        (Func<Task> Send, string Line)[] requests =
        [
            (() => RunAsync("topics set a retention.bytes=1GB"), "change-settings .*retention.bytes.*1000000000"),
            (() => RunAsync("consumers reset g a --to latest"), "commit-offsets .*\"g\""),
            (() => RunAsync("consumers delete g"), "delete-consumer-group .*\"g\""),
            (() => RunAsync("dead b g delete"), "delete-messages of b.g.dead/0 before offset 1"),
            (() => RunAsync("topics delete b.g.dead"), "delete-topic .*b.g.dead"),
            (() => RunAsync("backup save", Path.Combine(_folder, "b")), "backup of the cluster"),
            (() => RunAsync("snapshot save", Path.Combine(_folder, "s")), "backup of the etcd keys"),
            (() => RunAsync("region pause"), "pause-decisions"),
            (() => client.KeyValues().DeleteRangeAsync("k", "l").AsTask(), "delete-keys from 'k' through 'k'"),
            (() => DeleteEtcdKeysAsync(member), "delete-etcd-keys from 'k' to the end"),
            (() => kafka.CallAsync("8 2 'h i-1 ' l-1 #1 'a #1 i0 l0 '"), "commit-offsets for the group h"),
            (() => kafka.CallAsync("47 0 'h #1 'a #1 i0"), "delete-offsets .*\"h\""),
            (() => kafka.CallAsync("42 0 #1 'h"), "delete-consumer-group .*\"h\""),
            (() => kafka.CallAsync("21 0 #1 'a #1 i0 l1 i0"), "delete-messages of a/0 before offset 1"),
            (() => kafka.CallAsync("33 0 #1 b2 'a #1 'retention.ms '5 b0"), "change-settings .*retention.ms"),
            (() => kafka.CallAsync("20 0 #1 'a i0"), "delete-topic .*\"a\""),
        ];
        foreach (var (send, line) in requests)
        {
            await send();
            Assert.Matches($"a client at 127.0.0.1[:0-9]* requested {line}", string.Join('\n', member.Lines.All));
        }

        async Task RunAsync(string line, params string[] more)
        {
            var run = await CommandRun.OfAsync([.. line.Split(' '), .. more, "--endpoints", address]);
            Assert.True(run.Code == 0, run.Error);
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Denials_and_requests_name_their_user()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "p" });
        await member.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "ann", Password = "p" });
        await member.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await member.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());

        // Only the first login hashes the password, which takes longer on a busy machine than a command waits.
        await member.CallAsync<AuthenticateRequest, AuthenticateResponse>(new() { Name = "ann", Password = "p" });
        (string[] Command, string User, string Line)[] requests =
        [
            (["config", "get", "shop"], "ann", "was denied .*KV/"),
            (["topics"], "ann", "was denied .*Groups/"),
            (["backup", "save", Path.Combine(_folder, "b")], "root", "requested backup"),
        ];
        foreach (var (command, user, line) in requests)
        {
            await CommandRun.OfAsync([.. command, "--user", $"{user}:p", "--endpoints", member.Options.ClientUrls[0]]);
            Assert.Matches($"user {user} at [.:0-9]+ {line}", string.Join('\n', member.Lines.All));
        }
    }

    [Fact]
    public void Frequent_lines_are_limited_and_hide_no_others()
    {
        using var lines = new LogLines();
        var time = new FrozenTime();
        var log = new AuditLog(lines, time);
        for (var i = 0; i < 1000; i++)
        {
            log.Denied("ann", $"host:{i}", $"request {i / 2}");
        }

        log.Requested("bob", "host", "delete-keys", "a\nb", isFrequent: true);
        time.Advance(TimeSpan.FromMinutes(1));
        log.Denied("ann", "host", "request 0");
        Assert.Equal(
            [
                "user ann at host:198 was denied request 99",
                "further denied requests are not logged for up to a minute",
                "user bob at host requested delete-keys a b",
                "user ann at host was denied request 0",
            ],
            lines.All.Skip(99));
    }

    private static Task<DeleteRangeResponse> DeleteEtcdKeysAsync(TestStore member) =>
        member.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
            new() { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFrom(0) });
}
