using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Sampan.SagaFaults.Tests.Programs;

/// <summary>A bank, whose endpoints are steps of the sagas.</summary>
internal static class BankProgram
{
    /// <summary>Runs until the process ends.</summary>
    /// <param name="database">How it connects to its database.</param>
    public static async Task RunAsync(string database)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddDbContext<BankContext>(options => options.UseNpgsql(database));
        builder.Services.AddTransactions<BankContext>();
        await using var application = builder.Build();
        foreach (var step in new[] { "withdraw", "fee", "deposit", "tax" })
        {
            application.MapPost($"/{step}", (SagaCall call, Transfer transfer, Transactions<BankContext> all) =>
                all.RunAsync(call, (BankContext bank) => bank.ChangeAsync(transfer, step)));
        }

        foreach (var undo in new[] { "refund", "return" })
        {
            application.MapPost($"/{undo}", (SagaCall call, Transfer transfer, Transactions<BankContext> all) =>
                all.UndoAsync(call, (BankContext bank) => bank.ChangeAsync(transfer, undo)));
        }

        await application.StartAsync();
        await Console.Out.WriteLineAsync($"listens {application.Urls.Single()}");
        await application.WaitForShutdownAsync();
    }
}
