using System.CommandLine;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.TestSupport;

namespace Sampan.Load.Kit;

/// <summary>
/// Measures the program of the quick start: how soon it answers, and what it needs at rest more than the same program
/// without the packages.
/// </summary>
internal static class ServiceStart
{
    private const int Starts = 7;

    // An answer to this line says that the program has collected its garbage.
    private const string Collect = "collect";

    private static readonly TimeSpan _retry = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(60);
    private static readonly BootTimeProvider _time = new();

    /// <summary>The median time until the first answer, and memory and processor time at rest.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan);
        await cluster.StartAsync(cancellation);
        var times = new List<double>();
        for (var start = 0; start < Starts; start++)
        {
            var begun = _time.GetTimestamp();
            using var program = await StartAsync(hasKit: true, isOptimized: false, cancellation);
            times.Add(_time.GetElapsedTime(begun).TotalMilliseconds);
        }

        using var with = await StartAsync(hasKit: true, isOptimized: true, cancellation);
        using var without = await StartAsync(hasKit: false, isOptimized: true, cancellation);
        await Task.Delay(_warmUp, _time, cancellation);
        foreach (var program in new[] { with, without })
        {
            await program.WriteAsync(Collect);
            await program.ReadAsync(cancellation);
        }

        var before = with.ProcessorTime - without.ProcessorTime;
        await Task.Delay(_rest, _time, cancellation);
        var used = with.ProcessorTime - without.ProcessorTime - before;
        return
        [
            new Figure("first answer of the quick start", times.Order().ElementAt(Starts / 2), 1_000, "ms"),
            new Figure(
                "private memory at rest, more than without the packages",
                (with.PrivateBytes - without.PrivateBytes) / 1e6, 10, "MB"),
            new Figure("processor time at rest, of a core", 100 * used / _rest, 0.1, "%"),
        ];
    }

    /// <summary>The program of the quick start, with and without the packages.</summary>
    public static Command InstanceCommand()
    {
        var port = new Argument<int>("port");
        var endpoint = new Argument<string?>("endpoint") { Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("service", "The program of the quick start.") { port, endpoint };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => ServeAsync(
            parsed.GetValue(port), parsed.GetValue(endpoint), cancellation));
        return command;
    }

    private static async Task<int> ServeAsync(int port, string? endpoint, CancellationToken cancellation)
    {
        var builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"));

        // The lines of the log would mix with the answer below.
        builder.Logging.ClearProviders();
        if (endpoint is not null)
        {
            builder.Configuration["SampanServices:Endpoints:0"] = endpoint;
            builder.AddSampanServices("bench");
        }

        var application = builder.Build();
        await using (application)
        {
            application.MapGet("/", (IConfiguration configuration) => configuration["Greeting"] ?? "no greeting yet");
            await application.StartAsync(cancellation);
            while (await Console.In.ReadLineAsync(cancellation) is not null)
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                await Console.Out.WriteLineAsync(Collect, cancellation);
            }
        }

        return 0;
    }

    // Returns when the program has answered.
    private static async Task<LoadProcess> StartAsync(
        bool hasKit, bool isOptimized, CancellationToken cancellation)
    {
        var port = Ports.Take(1)[0].ToString(CultureInfo.InvariantCulture);
        string[] endpoint = hasKit ? [ServerCluster.EndpointOf(0)] : [];
        var program = LoadProcess.Start(["kit", "service", port, .. endpoint], isOptimized);
        using var http = new HttpClient();
        while (true)
        {
            try
            {
                await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}"), cancellation);
                return program;
            }
            catch (HttpRequestException)
            {
                await Task.Delay(_retry, _time, cancellation);
            }
        }
    }
}
