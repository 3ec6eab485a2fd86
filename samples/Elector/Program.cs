// A job that runs on one instance of a service at a time: it prints invoices, each once.
//
// Start:     dotnet run -- --environment Cluster --Sampan:Store=1 --urls http://127.0.0.1:5001
//            and the same with 2 and 3 in other terminals
// Watch:     tail -f printed.txt
// Then kill the instance that prints: another one continues with the next invoice.
var builder = WebApplication.CreateBuilder(args);
builder.AddSampan().AddGroup<Invoices>(1).Command<MarkPrinted>("printed");
builder.Services.AddSingleton(new Printer(builder.Configuration["Printer"] ?? "printed.txt"));
builder.Services.AddHostedService<PrintJob>();
var app = builder.Build();
app.MapGet("/", (Group<Invoices> invoices) => invoices.ReadAsync(state => state.LastPrinted));
app.Run();

/// <summary>Prints the next invoice as long as this instance leads the group.</summary>
sealed class PrintJob(Group<Invoices> invoices, Printer printer, ILogger<PrintJob> log) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        invoices.LeadAsync(PrintAsync, stoppingToken);

    private async Task PrintAsync(LeaderTerm term)
    {
        log.LogInformation("this instance prints in term {Term}", term.Token);
        var next = await invoices.ReadAsync(state => state.LastPrinted, term.Ended) + 1;
        // A paused process can believe that it still leads. The printer and the group both refuse its requests.
        while (printer.TryPrint(next, fence: term.Token))
        {
            await invoices.ProposeAsync(new MarkPrinted(next), term.Ended);
            next++;
            // Two invoices a second, so that a reader can watch the job move to another instance.
            await Task.Delay(TimeSpan.FromSeconds(0.5), term.Ended);
        }
    }
}

/// <summary>
/// Stands for a service outside the cluster. It remembers the largest fencing token, and refuses smaller ones; and the
/// last invoice, because the instance may fail between printing an invoice and marking it.
/// </summary>
sealed class Printer(string path)
{
    public bool TryPrint(long invoice, ulong fence)
    {
        using var file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read);
        using var reader = new StreamReader(file);
        var last = reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).LastOrDefault()?.Split(' ');
        if (last is not null && ulong.Parse(last[0]) > fence)
        {
            return false;
        }

        if (last is null || long.Parse(last[1]) < invoice)
        {
            using var writer = new StreamWriter(file);
            writer.WriteLine($"{fence} {invoice}");
        }

        return true;
    }
}

/// <summary>The replicated state.</summary>
sealed class Invoices { public long LastPrinted { get; set; } }

/// <summary>Records that an invoice is printed.</summary>
sealed record MarkPrinted(long Invoice) : ICommand<Invoices, long>
{
    public long Apply(Invoices state, CommandContext context) =>
        state.LastPrinted = Math.Max(state.LastPrinted, Invoice);
}
