using System.CommandLine;
using System.Globalization;
using Sampan.Load;
using Sampan.Load.Churn;
using Sampan.Load.Kit;
using Sampan.Load.Overload;
using Sampan.Load.Page;
using Sampan.Load.Queues;
using Sampan.Load.Regions;
using Sampan.Load.Replicas;
using Sampan.Load.Scheduling;
using Sampan.Load.Shards;

if (args is ["node", var kind, var member, var ports, var path])
{
    await NodeProcess.RunAsync(
        kind,
        int.Parse(member, CultureInfo.InvariantCulture),
        [.. ports.Split(',').Select(port => int.Parse(port, CultureInfo.InvariantCulture))],
        path);
    return 0;
}

var runs = new Option<int>("--runs") { Description = "Number of runs.", DefaultValueFactory = _ => 3 };
var seconds = new Option<int>("--seconds") { Description = "Seconds per workload.", DefaultValueFactory = _ => 5 };
var clients = new Option<string>("--clients")
{
    Description = "Numbers of clients, separated by commas.",
    DefaultValueFactory = _ => "1,64,256,1024",
};
var only = new Option<string?>("--only") { Description = "Measures only this program: sampan or etcd." };
var program = new Option<string>("--program")
{
    Description = "Path of Sampan, such as a file from `dotnet publish`; the program built with this one by default.",
    DefaultValueFactory = _ => Programs.Sampan,
    Recursive = true,
};
var port = new Option<int>("--port")
{
    Description = "The first of 400 ports for the started processes.",
    DefaultValueFactory = _ => Programs.FirstPort,
    Recursive = true,
};
var root = new RootCommand(
    "Measures three members of Sampan and three of etcd on this machine, alternately, with one load program: 16 B\n"
    + "keys, 256 B values, 100,000 keys, at most 8 connections over all members. Prints medians as a table. Needs\n"
    + "`etcd` (Debian: etcd-server); without it, only Sampan is measured.")
{
    runs, seconds, clients, only, program, port,
};
var restart = new Command(
    "restart", "Measures the time from the restart of a member with a million keys to its first read.")
{
    runs,
};
restart.SetAction(async (parsed, cancellation) =>
{
    var text = await new Restart(parsed.GetValue(runs)).RunAsync(cancellation);
    await Console.Out.WriteLineAsync(text, cancellation);
    return 0;
});
root.Add(restart);
var keys = new Option<int>("--keys") { Description = "Number of keys.", DefaultValueFactory = _ => 10_000_000 };
var state = new Command("state", "Measures memory, puts and a restart of a member with many keys.") { keys, only };
state.SetAction(async (parsed, cancellation) =>
{
    await foreach (var text in new LargeState(parsed.GetValue(keys)).RunAsync(parsed.GetValue(only), cancellation))
    {
        await Console.Out.WriteLineAsync(text, cancellation);
    }

    return 0;
});
root.Add(state);
var memory = new Command("memory", "Measures the memory of a member with 100,000 keys, after more puts, and at rest.");
memory.SetAction(async (_, cancellation) =>
{
    var text = await MemoryUse.RunAsync(cancellation);
    await Console.Out.WriteLineAsync(text, cancellation);
    return 0;
});
root.Add(memory);
var commands = new Option<int>("--commands")
{
    Description = "Commands of each kind in a run.",
    DefaultValueFactory = _ => 100_000,
};
var embedded = new Command("embedded", "Measures typed commands of an embedded store beside commands of bytes.")
{
    runs, commands,
};
embedded.SetAction(async (parsed, _) =>
{
    var text = await new Embedded(parsed.GetValue(runs), parsed.GetValue(commands)).RunAsync();
    await Console.Out.WriteLineAsync(text, CancellationToken.None);
    return 0;
});
root.Add(embedded);
Array.ForEach(Idle.Commands(), root.Add);
root.Add(Replication.Command(runs, seconds, clients));
root.Add(PeersCommand.Command(runs, seconds));
root.Add(TypedRestart.Command(runs));
root.Add(Failover.Command());
root.Add(OverloadCommand.Command(seconds));
root.Add(ChurnCommand.Command());
root.Add(Streams.Command(runs, seconds));
root.Add(Services.Command(runs));
root.Add(Quotas.Command());
root.Add(Jobs.Command(runs, seconds));
root.Add(JobFaults.Command());
root.Add(KitCommand.Command());
root.Add(RegionsCommand.Command(runs, seconds));
root.Add(WatchLatency.Command(runs));
root.Add(QueueCommand.Command(runs, seconds));
root.Add(ShardsCommand.Command());
root.Add(LockFaults.Command());
root.Add(PageCommand.Command());
root.SetAction(async (parsed, cancellation) =>
{
    var comparison = new Comparison(
        parsed.GetValue(runs),
        TimeSpan.FromSeconds(parsed.GetValue(seconds)),
        [
            .. (parsed.GetValue(clients) ?? string.Empty).Split(',')
                .Select(number => int.Parse(number, CultureInfo.InvariantCulture)),
        ]);
    await Console.Out.WriteLineAsync(
        await comparison.RunAsync(parsed.GetValue(only), cancellation),
        cancellation);
    return 0;
});
var parsedArguments = root.Parse(args);
Programs.Sampan = parsedArguments.GetValue(program)!;
Programs.FirstPort = parsedArguments.GetValue(port);
return await parsedArguments.InvokeAsync();
