using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;

namespace Sampan.Load.Scheduling;

/// <summary>The hidden command with which this program runs again, as an instance that starts jobs.</summary>
internal static class NodeCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "node";

    /// <summary>Returns the command.</summary>
    public static Command Create()
    {
        var address = new Argument<string>("address");
        var node = new Command(Name, "One of the instances.") { address };
        node.Hidden = true;
        node.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(address) ?? string.Empty, cancellation));
        return node;
    }

    // Answers each line of the input with the number of jobs that have started.
    private static async Task<int> RunAsync(string address, CancellationToken cancellation)
    {
        using var host = SchedulerHost.Create(address, services => services.AddSingleton<StartedJobs>());
        await (await SchedulerHost.GetAsync(host, cancellation)).Start(cancellation);
        var started = host.Services.GetRequiredService<StartedJobs>();
        while (await Console.In.ReadLineAsync(cancellation) is not null)
        {
            await Console.Out.WriteLineAsync(started.Count.ToString(CultureInfo.InvariantCulture), cancellation);
        }

        return 0;
    }
}
