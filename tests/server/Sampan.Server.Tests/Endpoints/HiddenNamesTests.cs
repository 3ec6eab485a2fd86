using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Sampan.Protocol.Etcd;
using Sampan.Queue.Catalog.Commands;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Tests.Health;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Endpoints;

/// <summary>Purpose: with users, only callers with the right see the names of topics and consumer groups.</summary>
public sealed class HiddenNamesTests : IDisposable
{
    private const string Topic = "layoffs";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-names-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("outbox_blocked", Topic)]
    [InlineData("topic_replicas", Topic)]
    [InlineData("of_a_later_release", Topic)]
    [InlineData("topic_compaction", "a")]
    [InlineData("messages_damaged", "a")]
    [InlineData("replica_stopped", "a")]
    [InlineData("disk_low", "a")]
    [InlineData("limit", "partitions")]
    public void A_problem_keeps_its_code_and_its_severity_but_no_name(string code, string subject)
    {
        var shown = new HiddenNames(new byte[32]).Of(new Problem(code, Severity.Critical, subject, Topic, Topic));
        Assert.Equal((code, Severity.Critical), (shown.Code, shown.Severity));
        Assert.DoesNotContain(Topic, shown.Subject + shown.Text + shown.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pseudonym_is_the_same_on_all_members_and_needs_their_key()
    {
        var pseudonym = new HiddenNames(new byte[] { 1 }).Of(Topic);
        Assert.Equal(pseudonym, new HiddenNames(new byte[] { 1 }).Of(Topic));
        Assert.NotEqual(pseudonym, new HiddenNames(new byte[] { 1 }).Of("other"));
        Assert.NotEqual(pseudonym, new HiddenNames(new byte[] { 2 }).Of(Topic));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Names_need_the_right_or_the_port_for_metrics()
    {
        var port = $"http://127.0.0.1:{Ports.Take(1)[0]}";
        var options = TestStore.OptionsOf(1, _folder, ("listen-metrics-urls", port), ("enable-ui", "true"))[0];
        options = options with { KafkaEndpoint = new IPEndPoint(IPAddress.Loopback, Ports.Take(1)[0]) };
        await using var member = await new TestStore(options).StartAsync();
        await member.PutAsync("has", "a leader");
        await member.Server.Queue.EnsureAsync(CancellationToken.None);
        await member.Server.Queue.CreateTopicAsync(Topic, 1, [], isDryRun: false, CancellationToken.None);
        await member.Server.Queue.Catalog.ProposeAsync(
            new ChangeSettings(Topic, [new("min.insync.replicas", SettingOperation.Set, "3")]), term: null, default);
        await HealthCalls.UntilAsync(member, "/problems", Topic);
        await HealthCalls.UntilAsync(member, "/metrics", Topic);

        await member.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "a" });
        await member.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "ann", Password = "b" });
        await member.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await member.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        var login = await member.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new() { Name = "root", Password = "a" });

        foreach (var path in new[] { "/metrics", "/problems" })
        {
            AssertHidden(await GetAsync(path, user: null));
            AssertHidden(await GetAsync(path, BasicOf("ann:b")));
            AssertHidden(await GetAsync(path, BasicOf("root:wrong")));
            Assert.Contains(Topic, await GetAsync(path, BasicOf("root:a")), StringComparison.Ordinal);
            Assert.Contains(Topic, await GetAsync(path, new("Bearer", login.Token)), StringComparison.Ordinal);
            Assert.Contains(Topic, await GetAsync(port + path, user: null), StringComparison.Ordinal);
        }

        Assert.DoesNotContain(Topic, await GetAsync("/ui/state", BasicOf("ann:b")), StringComparison.Ordinal);
        Assert.Contains(Topic, await GetAsync("/ui/state", BasicOf("root:a")), StringComparison.Ordinal);

        async Task<string> GetAsync(string url, AuthenticationHeaderValue? user)
        {
            member.Http.DefaultRequestHeaders.Authorization = user;
            return await member.Http.GetStringAsync(new Uri(url, UriKind.RelativeOrAbsolute));
        }
    }

    private static AuthenticationHeaderValue BasicOf(string user) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)));

    private static void AssertHidden(string text)
    {
        Assert.Contains("\"hidden-", text, StringComparison.Ordinal);
        Assert.DoesNotContain(Topic, text, StringComparison.Ordinal);
    }
}
