using System.CommandLine;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sampan.Io;

namespace Sampan.Load.Sagas;

/// <summary>A process with the services that sagas call. They do nothing, and answer at once.</summary>
internal static class StepServices
{
    /// <summary>The number of services. Each has a port.</summary>
    public const int Count = 10;

    /// <summary>The last service works from now on.</summary>
    public const string Work = "work";

    /// <summary>The last service answers with an error from now on.</summary>
    public const string Fail = "fail";

    /// <summary>The last service does not answer any more.</summary>
    public const string Hang = "hang";

    private static readonly BootTimeProvider _time = new();

    /// <summary>The port of the first service.</summary>
    public static int FirstPort => Programs.FirstPort + 200;

    /// <summary>The address of an endpoint.</summary>
    public static string UrlOf(int service, string path) =>
        string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{FirstPort + service}/{path}");

    /// <summary>The process.</summary>
    public static Command Command()
    {
        var command = new Command("services", "The services that sagas call.") { Hidden = true };
        command.SetAction(async (_, cancellation) =>
        {
            await ServeAsync(cancellation);
            return 0;
        });
        return command;
    }

    private static async Task ServeAsync(CancellationToken cancellation)
    {
        var state = string.Empty;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls([.. Enumerable.Range(0, Count).Select(service => UrlOf(service, string.Empty))]);
        var application = builder.Build();
        await using (application)
        {
            application.MapPost("/{step}", context =>
            {
                var answer = context.Connection.LocalPort == FirstPort + Count - 1 ? state : string.Empty;
                context.Response.StatusCode = answer is Fail ? StatusCodes.Status500InternalServerError : 200;
                return answer is Hang
                    ? Task.Delay(Timeout.InfiniteTimeSpan, _time, context.RequestAborted)
                    : Task.CompletedTask;
            });
            await application.StartAsync(cancellation);
            await Console.Out.WriteLineAsync("ready", cancellation);
            while (await Console.In.ReadLineAsync(cancellation) is { } line)
            {
                state = line;
                await Console.Out.WriteLineAsync(line, cancellation);
            }
        }
    }
}
