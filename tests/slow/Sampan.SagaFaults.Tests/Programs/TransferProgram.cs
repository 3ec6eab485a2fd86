using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Sampan.SagaFaults.Tests.Programs;

/// <summary>An instance of the program that executes the sagas.</summary>
internal static class TransferProgram
{
    /// <summary>Runs until the process ends.</summary>
    /// <param name="calls">Where the banks are called.</param>
    /// <param name="settings">Settings, as on a command line.</param>
    public static async Task RunAsync(string calls, string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(settings);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Sampan.Sagas", LogLevel.Information);
        builder.AddSampanServices("transfers");
        builder.Services.AddSaga<Transfer>("transfer", saga =>
        {
            // With the default, a slow machine would undo a saga before it reaches the call that the test waits for.
            saga.TimeLimit = TimeSpan.FromHours(1);
            saga.Post("withdraw", $"{calls}/a/withdraw", undo: $"{calls}/a/refund")
                .Post("fee", $"{calls}/c/fee", undo: $"{calls}/c/return")
                .Post("deposit", $"{calls}/b/deposit")
                .Post("tax", $"{calls}/c/tax");
        });
        await using var application = builder.Build();
        application.MapPost("/", (Transfer transfer, Saga<Transfer> saga, CancellationToken stop) =>
            saga.StartAsync(transfer, transfer.Id, stop));
        await application.StartAsync();
        await Console.Out.WriteLineAsync($"listens {application.Urls.Single()}");
        await application.WaitForShutdownAsync();
    }
}
