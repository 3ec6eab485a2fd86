using System.CommandLine;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Io;

namespace Sampan.Load.Sagas;

/// <summary>
/// A program with a saga for each service, and one that waits. A line on its standard input says what it does,
/// and it answers with a line.
/// </summary>
internal sealed class SagaProgram
{
    /// <summary>Lets sagas time out, and answers with their lateness in milliseconds.</summary>
    public const string TimeOut = "timeouts";

    // One of these sagas begins in each interval, whether or not the earlier ones have ended.
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(20);
    private static readonly BootTimeProvider _time = new();

    private readonly List<Func<Task>> _sagas = [];
    private readonly WebApplication _application;

    private SagaProgram(int port, string[] endpoints)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"));
        for (var member = 0; member < endpoints.Length; member++)
        {
            builder.Configuration[$"SampanServices:Endpoints:{member}"] = endpoints[member];
        }

        builder.AddSampanServices("bench");
        Func<IServiceProvider, Func<Task>>[] sagas =
        [
            Add<byte>(builder.Services, 0), Add<sbyte>(builder.Services, 1), Add<short>(builder.Services, 2),
            Add<ushort>(builder.Services, 3), Add<int>(builder.Services, 4), Add<uint>(builder.Services, 5),
            Add<long>(builder.Services, 6), Add<ulong>(builder.Services, 7), Add<float>(builder.Services, 8),
            Add<double>(builder.Services, 9),
        ];
        WaitingSaga.AddTo(builder.Services);
        _application = builder.Build();
        _sagas.AddRange(sagas.Select(create => create(_application.Services)));
    }

    /// <summary>The process.</summary>
    public static Command Command()
    {
        var port = new Argument<int>("port");
        var endpoints = new Argument<string[]>("endpoints");
        var command = new Command("program", "A program that executes sagas.") { port, endpoints };
        command.Hidden = true;
        command.SetAction(async (parsed, cancellation) =>
        {
            var program = new SagaProgram(parsed.GetValue(port), parsed.GetValue(endpoints) ?? []);
            await program.RunAsync(cancellation);
            return 0;
        });
        return command;
    }

    /// <summary>Lets callers execute sagas one after the other, spread over the first services.</summary>
    public static string Run(int services, int callers, TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"run {services} {callers} {duration.TotalSeconds}");

    /// <summary>Begins 50 sagas a second that call the last service.</summary>
    public static string Begin() => "begin";

    /// <summary>Stores sagas that wait for a month.</summary>
    public static string Store(int count) => string.Create(CultureInfo.InvariantCulture, $"store {count}");

    private static Func<IServiceProvider, Func<Task>> Add<T>(IServiceCollection services, int service)
    {
        services.AddSaga<Order<T>>($"order-{service}", saga => saga
            .Post("reserve", StepServices.UrlOf(service, "reserve"), undo: StepServices.UrlOf(service, "release"))
            .Post("ship", StepServices.UrlOf(service, "ship")));
        return provider =>
        {
            var saga = provider.GetRequiredService<Saga<Order<T>>>();
            return () => saga.RunAsync(new Order<T>(4711), CancellationToken.None);
        };
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        await using (_application)
        {
            var waiting = _application.Services.GetRequiredService<WaitingSaga>();
            await _application.StartAsync(cancellation);
            await Console.Out.WriteLineAsync("ready", cancellation);
            while (await Console.In.ReadLineAsync(cancellation) is { } line)
            {
                var answer = line.Split(' ') switch
                {
                    ["run", var services, var callers, var seconds] => await CallAsync(
                        int.Parse(services, CultureInfo.InvariantCulture),
                        int.Parse(callers, CultureInfo.InvariantCulture),
                        TimeSpan.FromSeconds(double.Parse(seconds, CultureInfo.InvariantCulture))),
                    ["store", var count] => await waiting.StoreAsync(int.Parse(count, CultureInfo.InvariantCulture)),
                    ["begin"] => BeginAsync(cancellation).Status.ToString(),
                    _ => await waiting.TimeOutAsync(),
                };
                await Console.Out.WriteLineAsync(answer, cancellation);
            }
        }
    }

    private async Task<string> CallAsync(int services, int callers, TimeSpan duration)
    {
        var rate = await Callers.RunAsync(callers, duration, caller => _sagas[caller % services]());
        return rate.ToString();
    }

    private async Task BeginAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(_interval, _time);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            _ = _sagas[StepServices.Count - 1]();
        }
    }

    private sealed record Order<T>(int Number);
}
