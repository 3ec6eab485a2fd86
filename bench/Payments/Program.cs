// Compares transactional handlers with Wolverine's durable inbox and outbox: Payments SAMPAN [PAYMENTS [RUNS]].
// SAMPAN is the path of the CLI. The benchmark starts its own cluster and PostgreSQL. It prints each run to the
// standard error and the medians to the standard output, and exits with code 1 if a check fails.
using System.Globalization;
using System.Runtime.InteropServices;
using Payments;

if (args is [Application.Command, var name, var database, var endpoints, var kafka])
{
    var variant = Variant.All.Single(one => string.Equals(one.Name, name, StringComparison.Ordinal));
    await Application.RunAsync(variant, database, endpoints, kafka);
    return 0;
}

if (args is not [var program, ..] || !File.Exists(program))
{
    await Console.Error.WriteLineAsync("Usage: Payments SAMPAN [PAYMENTS [RUNS]]. SAMPAN is the path of the CLI.");
    return 2;
}

var payments = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 6_000;
var runs = args.Length > 2 ? int.Parse(args[2], CultureInfo.InvariantCulture) : 5;
var results = new List<Measurement>();

// PostgreSQL runs as a daemon, so the benchmark must stop it after a signal too.
using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(30));
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Cancel);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Cancel);
try
{
    using var servers = new Servers();
    await servers.StartAsync(program, stop.Token);
    await CompareAsync(servers, [Variant.Sampan, Variant.Wolverine], (Driver.Accounts, payments), (1, payments / 6));
    await CompareAsync(servers, [Variant.Serializable], (1, payments / 12));
}
catch (Exception failure)
{
    // An unhandled exception would not dispose the servers.
    await Console.Error.WriteLineAsync(failure.ToString());
    return 1;
}

Console.WriteLine(string.Join('\n', [Measurement.Headings, .. Measurement.RowsOf(results)]));
Console.WriteLine("\nAll balances and receipts are exact. There was no dead letter and no alarm.");
return 0;

async Task CompareAsync(Servers servers, Variant[] variants, params (int Accounts, int Payments)[] workloads)
{
    using var first = new Driver(variants[0], servers);
    using var second = variants.Length > 1 ? new Driver(variants[1], servers) : null;
    Driver[] drivers = second is null ? [first] : [first, second];
    foreach (var driver in drivers)
    {
        // The duplicates prove that the inbox is in use. The other payments let .NET optimize the code.
        await driver.StartAsync(stop.Token);
        await driver.RunAsync(payments: 20, Driver.Accounts, copies: 2, stop.Token);
        await driver.RunAsync(3 * workloads[0].Payments, workloads[0].Accounts, copies: 1, stop.Token);
    }

    foreach (var workload in workloads)
    {
        for (var run = 0; run < drivers.Length * runs; run++)
        {
            var driver = drivers[run % drivers.Length];
            results.Add(await driver.RunAsync(workload.Payments, workload.Accounts, copies: 1, stop.Token));
            await Console.Error.WriteLineAsync(results[^1].ToString());
        }
    }

    // These checks find an effect or an alarm that followed the check of the last run.
    foreach (var driver in drivers)
    {
        await driver.CheckAsync(stop.Token);
    }
}

void Cancel(PosixSignalContext signal)
{
    signal.Cancel = true;
    stop.Cancel();
}
