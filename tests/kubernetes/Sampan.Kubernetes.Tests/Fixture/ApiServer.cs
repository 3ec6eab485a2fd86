using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Fixture;

/// <summary>A real API server with RBAC, and an administrator's client for it.</summary>
internal sealed class ApiServer : IDisposable
{
    /// <summary>The bearer token of the administrator.</summary>
    public const string AdminToken = "token-of-the-administrator";

    private readonly Processes _processes;
    private readonly string _name;
    private readonly string[] _flags;

    /// <summary>Creates an API server that is not started yet.</summary>
    public ApiServer(Processes processes, string name, string[] flags)
    {
        var port = Ports.Take(1)[0];
        (_processes, _name, _flags) = (processes, name, [.. flags, $"--secure-port={port}"]);
        Url = new Uri($"https://127.0.0.1:{port}");
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(AuthorityPath);
        Http = new HttpClient(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } })
        {
            BaseAddress = Url,
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", AdminToken) },
        };
        File.WriteAllText(KubeconfigPath, $$"""
            apiVersion: v1
            kind: Config
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: admin} }]
            clusters: [{name: test, cluster: {server: "{{Url}}", certificate-authority: "{{AuthorityPath}}"} }]
            users: [{name: admin, user: {token: {{AdminToken}} } }]
            """);
    }

    /// <summary>The address, which stays the same after a restart.</summary>
    public Uri Url { get; }

    /// <summary>The client of the administrator.</summary>
    public HttpClient Http { get; }

    /// <summary>The file with the certificate of the CA.</summary>
    public string AuthorityPath => _processes.PathOf("api", "authority.pem");

    /// <summary>The kubeconfig file of the administrator.</summary>
    public string KubeconfigPath => _processes.PathOf($"{_name}.conf");

    /// <summary>Starts the process, and waits until it is ready. The flags apply only to this start.</summary>
    public Task StartAsync(params string[] flags)
    {
        var program = KubernetesFactAttribute.PathOf("kube-apiserver");
        _processes.Start(_name, _processes.Command(program, [.. _flags, .. flags]));
        return ReadyAsync();
    }

    /// <summary>Waits until the readiness probe succeeds and the namespace <c>default</c> exists.</summary>
    public Task ReadyAsync() => _processes.UntilAsync($"{_name} is ready", async () =>
        (await CallAsync(HttpMethod.Get, "/readyz")).Status == HttpStatusCode.OK
        && (await CallAsync(HttpMethod.Get, "/api/v1/namespaces/default")).Status == HttpStatusCode.OK);

    /// <summary>Kills the process.</summary>
    public void Kill() => _processes.Kill(_name);

    /// <summary>Sends one request. A patch is a strategic merge patch. Text is returned as a JSON string.</summary>
    public async Task<(HttpStatusCode Status, JsonNode Body)> CallAsync(
        HttpMethod method, string path, string? json = null)
    {
        var type = method == HttpMethod.Patch ? "application/strategic-merge-patch+json" : "application/json";
        using var request = new HttpRequestMessage(method, path)
        {
            Content = json is null ? null : new StringContent(json, new MediaTypeHeaderValue(type)),
        };
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return (response.StatusCode, (text.StartsWith('{') ? JsonNode.Parse(text) : null) ?? JsonValue.Create(text));
    }

    /// <summary>Reads an object or a list. Retries while the API server or its store is unavailable.</summary>
    public Task<JsonNode> GetAsync(string path) => EnsureAsync(HttpMethod.Get, path);

    /// <summary>Sends a request that must succeed. Retries while the API server or its store is unavailable.</summary>
    public async Task<JsonNode> EnsureAsync(HttpMethod method, string path, string? json = null)
    {
        (HttpStatusCode Status, JsonNode Body) answer = (default, new JsonObject());
        var attempts = 0;
        await _processes.UntilAsync($"{method} {path} is answered", async () =>
        {
            attempts++;
            answer = await CallAsync(method, path, json);
            return answer.Status is >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests
                ? throw new HttpRequestException(answer.Body.ToJsonString())
                : true;
        });

        // An earlier attempt can have taken effect although it failed.
        var wasDone = attempts > 1 && ((method == HttpMethod.Post && answer.Status == HttpStatusCode.Conflict)
            || (method == HttpMethod.Delete && answer.Status == HttpStatusCode.NotFound));
        Assert.True((int)answer.Status < 300 || wasDone, $"{method} {path}: {answer.Body}");
        return answer.Body;
    }

    /// <summary>Runs <c>kubectl</c> as the administrator, with this input. It must succeed.</summary>
    public async Task<string> KubectlAsync(string[] arguments, string input = "")
    {
        var program = KubernetesFactAttribute.PathOf("kubectl");
        var (code, output, error) = await ChildProcess.RunAsync(
            _processes.Command(program, [$"--kubeconfig={KubeconfigPath}", .. arguments]), input);
        Assert.True(code == 0, $"kubectl {string.Join(' ', arguments)}: {output}{error}");
        return output;
    }

    /// <inheritdoc/>
    public void Dispose() => Http.Dispose();
}
