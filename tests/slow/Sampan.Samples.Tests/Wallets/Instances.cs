using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests.Wallets;

/// <summary>The two instances of a service, and a client that retries its requests at either of them.</summary>
internal sealed class Instances(string folder) : IDisposable
{
    private readonly int[] _ports = Ports.Take(2);
    private readonly ConcurrentDictionary<int, ChildProcess> _running = new();
    private readonly ConcurrentQueue<ChildProcess> _all = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromMinutes(4) };
    private int _requests;

    /// <summary>The output of all process runs, without stack traces.</summary>
    public IEnumerable<string> Said => _all.SelectMany(
        (process, run) => process.Output.Split('\n').Where(line => line is not ([] or [' ', ..]))
            .Select(line => $"{run}: {line[..Math.Min(line.Length, 400)]}"));

    public string UrlOf(int instance) => MemberProcess.Url(_ports[instance]);

    public async Task StartAsync(int instance, string program, params string[] settings)
    {
        string[] arguments =
        [
            $"--urls={UrlOf(instance)}", $"--SampanServices:LastGoodFile=last-{instance}.json",
            "--SampanServices:StartTimeout=2m", "--SampanServices:DrainTime=0s", "--Logging:LogLevel:Default=Warning",
            "--Logging:LogLevel:Microsoft.Hosting=Information", "--Logging:LogLevel:Microsoft.EntityFrameworkCore=None",
            "--Logging:Console:FormatterName=simple", "--Logging:Console:FormatterOptions:SingleLine=true",
            "--Logging:Console:FormatterOptions:TimestampFormat=mm:ss ", .. settings,
        ];
        var process = new ChildProcess(new ProcessStartInfo(program, arguments) { WorkingDirectory = folder });
        _all.Enqueue(process);
        await process.LineAsync("Application started");
        _running[instance] = process;
    }

    /// <summary>Sends <c>KILL</c> or <c>TERM</c>, and waits for the exit.</summary>
    public async Task EndAsync(int instance, string signal)
    {
        Assert.True(_running.TryRemove(instance, out var process));
        process.Signal(signal);
        await process.EndAsync();
    }

    /// <summary>Sends a request such as <c>GET /health</c> until it succeeds. Returns the answer.</summary>
    /// <param name="request">The method and the path.</param>
    /// <param name="json">The body.</param>
    /// <param name="instance">The instance; null to use both in turn.</param>
    /// <param name="unless">A status that shows that an earlier attempt has succeeded.</param>
    public Task<string> SendAsync(
        string request, string json = "", int? instance = null, HttpStatusCode? unless = null) =>
        SendAsync(request, json, instance, answer => answer.IsSuccessStatusCode || answer.StatusCode == unless);

    private async Task<string> SendAsync(
        string request, string json, int? instance, Func<HttpResponseMessage, bool> isFinal)
    {
        var text = string.Empty;
        await Until.TrueAsync(() => $"{request} {json}: {text}", async () =>
        {
            var running = _running.ToArray();
            Assert.All(
                running.Where(one => !one.Value.IsRunning && _running.Values.Contains(one.Value)),
                crashed => Assert.Fail(crashed.Value.Output));
            var port = _ports[instance ?? running[Interlocked.Increment(ref _requests) % running.Length].Key];
            var parts = request.Split(' ');
            using var message = new HttpRequestMessage(new(parts[0]), MemberProcess.Url(port) + parts[1]);
            message.Content = new StringContent(json, Encoding.UTF8, "application/json");
            try
            {
                using var answer = await _http.SendAsync(message);
                text = await answer.Content.ReadAsStringAsync();
                return isFinal(answer);
            }
            catch (HttpRequestException killed)
            {
                text = killed.Message;
                return false;
            }
        });
        return text;
    }

    /// <summary>Sends a request that must be refused with a status.</summary>
    public Task RefusedAsync(HttpStatusCode status, string request, string json) =>
        SendAsync(request, json, instance: null, answer =>
        {
            Assert.False(answer.IsSuccessStatusCode, $"{request} {json} was accepted");
            return answer.StatusCode == status;
        });

    /// <summary>Repeats a request until its answer contains a text.</summary>
    public Task UntilAnswersAsync(string expected, string request, string json = "", int? instance = null)
    {
        var text = string.Empty;
        return Until.TrueAsync(
            () => $"{expected} from {request} {json}, but got {text}",
            async () => (text = await SendAsync(request, json, instance)).Contains(expected, StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _all.ToList().ForEach(process => process.Dispose());
        _http.Dispose();
    }
}
