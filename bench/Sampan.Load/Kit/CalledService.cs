using System.CommandLine;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.TestSupport;

namespace Sampan.Load.Kit;

/// <summary>A service with three instances, each a process that can be made sick, and its callers.</summary>
internal sealed class CalledService(string name) : IDisposable
{
    /// <summary>The caller with <c>AddSampanServices</c>.</summary>
    public const string Kit = "Sampan";

    /// <summary>The caller with .NET's discovery, which has the addresses in its configuration.</summary>
    public const string Plain = "plain";

    /// <summary>The same with the standard resilience handler, as in Aspire's service defaults.</summary>
    public const string Aspire = "Aspire";

    private static readonly BootTimeProvider _time = new();

    private readonly int[] _ports = [.. Ports.Take(3)];
    private readonly List<IHost> _callers = [];

    /// <summary>The instances.</summary>
    public List<LoadProcess> Instances { get; } = [];

    /// <summary>The program of an instance. Each line of its input is a status and a delay in milliseconds.</summary>
    public static Command InstanceCommand()
    {
        var service = new Argument<string>("service");
        var port = new Argument<string>("port");
        var command = new Command("called", "An instance of a service that is called.") { service, port };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => ServeAsync(
            parsed.GetRequiredValue(service), parsed.GetRequiredValue(port), cancellation));
        return command;
    }

    /// <summary>Starts the instances, and waits until they are registered.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        Instances.AddRange(_ports.Select(port => LoadProcess.Start("kit", "called", name, $"{port}")));
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [ServerCluster.EndpointOf(0)] });
        await using var records = new KeyRangeCache(connection, EtcdRange.Prefix($"/sampan/services/{name}/"));
        while ((await records.ReadNextAsync(cancellation)).Keys.All.Count < _ports.Length)
        {
            // Each instance registers when it listens.
        }
    }

    /// <summary>Creates a caller: <see cref="Kit"/>, <see cref="Plain"/> or <see cref="Aspire"/>.</summary>
    public HttpClient CreateCaller(string kind)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        var client = builder.Services.AddHttpClient(name, http => http.BaseAddress = new Uri($"http://{name}"));
        if (kind is Aspire)
        {
            client.AddStandardResilienceHandler();
        }

        if (kind is Plain or Aspire)
        {
            builder.Services.AddServiceDiscovery();
            client.AddServiceDiscovery();
            foreach (var port in _ports)
            {
                builder.Configuration[$"Services:{name}:http:{port}"] = $"http://127.0.0.1:{port}";
            }
        }
        else
        {
            AddSampan(builder, "caller");
        }

        _callers.Add(builder.Build());
        return _callers[^1].Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Instances.ForEach(instance => instance.Dispose());
        _callers.ForEach(caller => caller.Dispose());
    }

    private static void AddSampan(IHostApplicationBuilder builder, string service)
    {
        builder.Configuration["SampanServices:Endpoints"] = ServerCluster.EndpointOf(0);
        builder.Configuration["SampanServices:LastGoodFile"] = string.Empty;
        builder.Configuration["SampanServices:StartTimeout"] = "60s";
        builder.AddSampanServices(service);
    }

    private static async Task<int> ServeAsync(string service, string port, CancellationToken cancellation)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
        builder.Logging.ClearProviders();
        AddSampan(builder, service);
        await using var application = builder.Build();
        int[] answer = [StatusCodes.Status200OK, 0];
        application.MapPost("/", async () =>
        {
            var now = answer;
            await Task.Delay(TimeSpan.FromMilliseconds(now[1]), _time, cancellation);
            return Results.StatusCode(now[0]);
        });
        await application.StartAsync(cancellation);
        while (await Console.In.ReadLineAsync(cancellation) is { } line)
        {
            answer = Array.ConvertAll(line.Split(' '), int.Parse);
        }

        return 0;
    }
}
