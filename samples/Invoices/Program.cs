// A background service that runs on one instance at a time: it sends invoices, each once.
//
// Start:     sampan dev, or etcd
//            dotnet run, in three terminals
// Watch:     tail -f sent.txt
// Then kill the instance that sends: after 5 seconds another one continues, with a larger fencing token.
// `etcdctl lock /sampan/locks/invoices echo free` waits until all instances have ended.
using Sampan;

var builder = Host.CreateApplicationBuilder(args);
builder.Services
    .AddEtcdClient(
        builder.Configuration["Cluster"] ?? "http://127.0.0.1:2379",
        options => options.SessionTtl = TimeSpan.FromSeconds(5))
    .AddLeaderService<InvoiceSender>("invoices")
    .AddSingleton(new Receiver("sent.txt"));
builder.Build().Run();

/// <summary>Sends the next invoice as long as this instance holds the lock.</summary>
sealed class InvoiceSender(Leadership leadership, Receiver receiver, ILogger<InvoiceSender> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var invoice = receiver.LastInvoice + 1; ; invoice++)
        {
            receiver.Accept(invoice, fence: leadership.FencingToken);
            log.LogInformation("invoice {Invoice} is sent", invoice);
            // Two invoices a second, so that a reader can watch the work move to another instance.
            await Task.Delay(TimeSpan.FromSeconds(0.5), stoppingToken);
        }
    }
}

/// <summary>
/// Stands for the service that gets the invoices. It refuses a fencing token that is smaller than the last one: its
/// sender was paused, and another instance has replaced it. An invoice that it already has changes nothing.
/// </summary>
sealed class Receiver(string path)
{
    public long LastInvoice => Last().Invoice;

    public void Accept(long invoice, long fence)
    {
        var last = Last();
        if (fence < last.Fence)
        {
            throw new InvalidOperationException($"token {fence} is refused, because the last one was {last.Fence}");
        }

        if (invoice > last.Invoice)
        {
            File.AppendAllText(path, $"{fence} {invoice}\n");
        }
    }

    private (long Fence, long Invoice) Last() =>
        File.Exists(path) && File.ReadLines(path).LastOrDefault()?.Split(' ') is [var fence, var invoice]
            ? (long.Parse(fence), long.Parse(invoice))
            : (0, 0);
}
