using System.Diagnostics;
using System.Net.Http.Json;
using Sampan.Io;

namespace Sampan.Load.Sagas;

/// <summary>A server of DTM with its default store, which calls the same services.</summary>
internal sealed class Dtm : IDisposable
{
    private static readonly Uri _api = new("http://127.0.0.1:36789/api/dtmsvr/");
    private static readonly BootTimeProvider _time = new();

    private readonly HttpClient _http = new() { BaseAddress = _api };
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("sampan-load-dtm-");
    private readonly Process _process;

    private Dtm(string program)
    {
        var start = new ProcessStartInfo(program)
        {
            WorkingDirectory = _data.FullName,
            RedirectStandardError = true,
            UseShellExecute = false,
            Environment = { ["LOG_LEVEL"] = "error" },
        };
        _process = Process.Start(start) ?? throw new InvalidOperationException($"{program} could not be started");
        _process.ErrorDataReceived += (_, _) => { };
        _process.BeginErrorReadLine();
    }

    /// <summary>Starts the server; null if it is not installed.</summary>
    public static async Task<Dtm?> StartAsync(CancellationToken cancellation)
    {
        if (Programs.Find("dtm") is not { } program)
        {
            return null;
        }

        var dtm = new Dtm(program);
        while (true)
        {
            try
            {
                await dtm._http.GetStringAsync(new Uri("version", UriKind.Relative), cancellation);
                return dtm;
            }
            catch (HttpRequestException) when (!dtm._process.HasExited)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), _time, cancellation);
            }
        }
    }

    /// <summary>Executes a saga of two steps.</summary>
    public async Task RunAsync()
    {
        var saga = new
        {
            gid = Guid.NewGuid().ToString("N"),
            trans_type = "saga",
            wait_result = true,
            steps = new[]
            {
                new { action = StepServices.UrlOf(0, "reserve"), compensate = StepServices.UrlOf(0, "release") },
                new { action = StepServices.UrlOf(0, "ship"), compensate = string.Empty },
            },
            payloads = new[] { "{\"number\":4711}", "{\"number\":4711}" },
        };
        using var answer = await _http.PostAsJsonAsync(new Uri("submit", UriKind.Relative), saga);
        answer.EnsureSuccessStatusCode();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _http.Dispose();
        _data.Delete(recursive: true);
    }
}
