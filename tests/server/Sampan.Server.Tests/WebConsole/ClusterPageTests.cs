using System.Net;
using System.Text;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.WebConsole;

/// <summary>
/// Purpose: the page of the cluster is served only if asked for, and only this page can use the API from a browser.
/// </summary>
[Trait("Level", "Slow")]
public sealed class ClusterPageTests : IDisposable
{
    private static readonly (string Path, string Type)[] _files =
    [
        ("/ui/", "text/html"), ("/ui/page.css", "text/css"), ("/ui/page.js", "text/javascript"),
        ("/ui/keys.js", "text/javascript"), ("/ui/cluster.js", "text/javascript"), ("/ui/icon.svg", "image/svg+xml"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-page-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task It_is_off_until_asked_for()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        using var page = await store.Http.GetAsync("/ui/");
        Assert.Equal(HttpStatusCode.NotFound, page.StatusCode);
        using var call = await SendAsync(store, HttpMethod.Post, "/v3/cluster/member/list", OriginOf(store));
        Assert.Equal(HttpStatusCode.Forbidden, call.StatusCode);
    }

    [Fact]
    public async Task Its_files_may_connect_only_to_members()
    {
        await using var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(2, _folder, ("enable-ui", "true")));
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        var store = cluster.Stores[0];
        foreach (var (path, type) in _files)
        {
            using var file = await store.Http.GetAsync(path);
            Assert.Equal(HttpStatusCode.OK, file.StatusCode);
            Assert.Equal(type, file.Content.Headers.ContentType?.MediaType);
            Assert.Equal("nosniff", Assert.Single(file.Headers.GetValues("X-Content-Type-Options")));
            var policy = Assert.Single(file.Headers.GetValues("Content-Security-Policy"));
            Assert.StartsWith("default-src 'self'; connect-src 'self' http", policy, StringComparison.Ordinal);
            Assert.Contains("frame-ancestors 'none'", policy, StringComparison.Ordinal);
            Assert.All(
                cluster.Stores, one => Assert.Contains($" {OriginOf(one)}", policy, StringComparison.Ordinal));
        }

        // The client follows the redirection.
        using var redirected = await store.Http.GetAsync("/ui");
        Assert.Equal("/ui/", redirected.RequestMessage?.RequestUri?.AbsolutePath);
        using var other = await store.Http.GetAsync("/ui/other");
        Assert.Equal(HttpStatusCode.NotFound, other.StatusCode);
        using var post = await store.Http.PostAsync("/ui/", new ByteArrayContent([]));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, post.StatusCode);
    }

    [Fact]
    public async Task Pages_of_members_may_read_answers_and_no_others()
    {
        await using var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(2, _folder, ("enable-ui", "true")));
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        var (store, port) = (cluster.Stores[0], new Uri(OriginOf(cluster.Stores[0])).Port);
        string[] allowed =
        [
            OriginOf(store), OriginOf(cluster.Stores[1]), $"http://localhost:{port}", "http://localhost:8080",
            OriginOf(cluster.Stores[1]).Replace("127.0.0.1", "localhost", StringComparison.Ordinal),
        ];
        foreach (var origin in allowed)
        {
            using var call = await SendAsync(store, HttpMethod.Post, "/v3/cluster/member/list", origin);
            Assert.Equal((HttpStatusCode.OK, origin), (call.StatusCode, AllowedBy(call)));
            using var metrics = await SendAsync(store, HttpMethod.Get, "/metrics", origin);
            Assert.Equal((HttpStatusCode.OK, origin), (metrics.StatusCode, AllowedBy(metrics)));
            using var question = await SendAsync(store, HttpMethod.Options, "/v3/kv/range", origin);
            Assert.Equal((HttpStatusCode.NoContent, origin), (question.StatusCode, AllowedBy(question)));
        }

        // The first one is a name that resolves to this server, so that its page has the same host as the request.
        string[] refused =
        [
            $"http://rebound.example:{port}", $"http://10.0.0.1:{port}", $"https://127.0.0.1:{port}",
            $"http://127.0.0.1:{port}.example", $"http://localhost.example:{port}", "null",
            "file://", "http://[",
        ];
        foreach (var origin in refused)
        {
            using var call = await SendAsync(store, HttpMethod.Post, "/v3/cluster/member/list", origin);
            Assert.Equal((HttpStatusCode.Forbidden, null), (call.StatusCode, AllowedBy(call)));
            using var metrics = await SendAsync(store, HttpMethod.Get, "/metrics", origin);
            Assert.Null(AllowedBy(metrics));
        }

        // Another program on the browser's machine has served this page, which calls the member's own address.
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/cluster/member/list");
        request.Headers.Add("Origin", "http://localhost:8080");
        using var foreign = await store.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, foreign.StatusCode);
    }

    private static string OriginOf(TestStore store) => store.Options.ClientUrls[0].TrimEnd('/');

    private static string? AllowedBy(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Access-Control-Allow-Origin", out var values) ? values.Single() : null;

    private static async Task<HttpResponseMessage> SendAsync(
        TestStore store, HttpMethod method, string path, string origin)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Headers.TryAddWithoutValidation("Origin", origin);
        if (Uri.TryCreate(origin, UriKind.Absolute, out var page) && page.Host.Length > 0)
        {
            request.Headers.Host = page.Authority;
        }

        if (method == HttpMethod.Post)
        {
            request.Content = new StringContent("{}", Encoding.UTF8, "application/json");
        }

        return await store.Http.SendAsync(request);
    }
}
