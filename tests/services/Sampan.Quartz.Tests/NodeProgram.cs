using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;

namespace Sampan.Quartz.Tests;

/// <summary>
/// A program with a job that never ends, as a user writes it. It prints the fencing token when the job starts. The
/// arguments are the address of the cluster and the name of the scheduler.
/// </summary>
internal static class NodeProgram
{
    public static Task RunAsync(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddEtcdClient(arguments[0], options => options.SessionTtl = TimeSpan.FromSeconds(5));
        builder.Services.AddQuartz(quartz =>
        {
            quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = arguments[1]);
            quartz.UseSampanStore();
        });
        builder.Services.AddQuartzHostedService();
        return builder.Build().RunAsync();
    }

    /// <summary>The job. It requests recovery.</summary>
    internal sealed class EndlessJob : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            var token = context.GetFencingToken().ToString(CultureInfo.InvariantCulture);
            await Console.Out.WriteLineAsync(
                $"{(context.Recovering ? "recovers" : "runs")} {token}", CancellationToken.None);
            await Probe.UntilInterruptedAsync(cancellationToken);
        }
    }
}
