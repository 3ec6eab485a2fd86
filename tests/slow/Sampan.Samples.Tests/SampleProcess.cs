using System.Diagnostics;
using System.Text;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>A running instance of a sample.</summary>
internal sealed class SampleProcess : IDisposable
{
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    private readonly ChildProcess _process;
    private readonly HttpClient _http;
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<SampleProcess> _sends =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SampleProcess(string program, string folder, int port, params string[] arguments)
    {
        var url = $"http://127.0.0.1:{port}";
        _http = new HttpClient { BaseAddress = new Uri(url), Timeout = _limit };
        _process = new ChildProcess(new ProcessStartInfo(
            program, ["--urls", url, "--Sampan:RequestTimeout=1m", .. arguments])
        { WorkingDirectory = folder });
        _ = ReadAsync();
    }

    public string Output => _process.Output;

    /// <summary>Completes when the web server listens.</summary>
    public Task Started => _started.Task.WaitAsync(_limit, TimeProvider.System);

    /// <summary>Completes when the process has sent an invoice.</summary>
    public Task<SampleProcess> Sends => _sends.Task.WaitAsync(_limit, TimeProvider.System);

    public async Task<string> SendAsync(HttpMethod method, string path, HttpContent? content = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{method} {path}: {text}\n{Output}");
        return text;
    }

    public Task<string> PostAsync(string path, string json) =>
        SendAsync(HttpMethod.Post, path, new StringContent(json, Encoding.UTF8, "application/json"));

    public Task<string> GetAsync(string path) => SendAsync(HttpMethod.Get, path);

    /// <summary>Ends the process at once, as <c>kill -9</c> does.</summary>
    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Dispose();
        _http.Dispose();
    }

    private async Task ReadAsync()
    {
        await foreach (var line in _process.Lines)
        {
            if (line.Contains("Application started", StringComparison.Ordinal))
            {
                _started.TrySetResult();
            }
            else if (line.EndsWith("is sent", StringComparison.Ordinal))
            {
                _sends.TrySetResult(this);
            }
        }

        _started.TrySetException(new InvalidOperationException($"it ended:\n{Output}"));
    }
}
