using System.CommandLine;
using System.Globalization;
using System.Net;
using Sampan.Cli.Output;
using Spectre.Console;

namespace Sampan.Cli.Dev;

/// <summary>The output of <c>sampan dev</c>. Suggested commands can be copied to a shell.</summary>
internal sealed class DevText
{
    private readonly InvocationConfiguration _console;
    private readonly string _dataPath;
    private readonly Func<string, string> _commandOf;

    /// <summary>Creates the output for a cluster.</summary>
    /// <param name="console">Receives the output.</param>
    /// <param name="dataPath">The data directory.</param>
    /// <param name="commandOf">Returns the command line for a command of this program.</param>
    public DevText(InvocationConfiguration console, string dataPath, Func<string, string> commandOf)
    {
        _console = console;
        _dataPath = dataPath;
        _commandOf = commandOf;
    }

    /// <summary>The stores are about to start: that takes a few seconds.</summary>
    public Task ReportStartAsync(int stores) =>
        WriteLineAsync($"Starting {CountOf(stores)} on this machine, with their data in {_dataPath}");

    /// <summary>How far a store has come with its start.</summary>
    public Task ReportProgressAsync(DevStore store) => WriteLineAsync(store.StatusUpdate.State == StoreState.Listens
        ? $"  {store.Options.Name}: process {ProcessOf(store)} has started"
        : $"  {store.Options.Name}: has opened its data and serves clients at {store.Endpoint}");

    /// <summary>The stores, and how to try them.</summary>
    public async Task ShowAsync(IReadOnlyList<DevStore> stores)
    {
        var count = CountOf(stores.Count);
        await WriteLineAsync(
            $"{char.ToUpperInvariant(count[0])}{count[1..]} {(stores.Count == 1 ? "is" : "are")} running, each in its "
            + "own process:");
        var table = Printing.Table("member", "clients", "role", "process");
        foreach (var store in stores)
        {
            table.AddTexts(store.Options.Name, store.Endpoint, RoleOf(store), ProcessOf(store));
        }

        try
        {
            Printing.Console(_console.Output).Write(table);
        }
        catch (IOException)
        {
            // Output errors are ignored, because the stores must continue.
        }

        var endpoints = string.Join(',', stores.Where(store => store.IsWell).Select(store => store.Endpoint));
        var kafka = stores.Where(store => store.IsWell).Select(store => store.Options.KafkaEndpoint)
            .OfType<IPEndPoint>().ToArray();
        string[] lines =
        [
            $"Data: {_dataPath} (kept when they stop)",
            .. stores.Where(store => store.IsWell).Take(1).Select(store => $"Web page: http://{store.Endpoint}/ui/"),
            .. kafka.Length > 0 ? [$"Kafka clients: {string.Join<IPEndPoint>(',', kafka)}"] : Array.Empty<string>(),
            .. stores.Where(store => !store.IsWell).Select(ComplaintOf),
            string.Empty,
            "To try them, use another terminal "
                + $"(with etcdctl 3.3 or older: {Shell.Current.Export("ETCDCTL_API", "3")}):",
            $"  {Shell.Current.Export("ETCDCTL_ENDPOINTS", endpoints)}",
            "  etcdctl put greeting hello",
            .. stores.Where(store => store.StatusUpdate.State == StoreState.Leads).Select(
                leader => $"  {Shell.Current.Kill(ProcessOf(leader)),-28} # the leader: another one takes over"),
            "  etcdctl get greeting",
            $"  {_commandOf("status")}",
            $"  {_commandOf("kv put user/1 ada")}",
            string.Empty,
            "Press Ctrl-C to stop them.",
        ];
        await WriteLineAsync(string.Join(Environment.NewLine, lines));
    }

    /// <summary>Reports that a process ended.</summary>
    public Task TellEndAsync(DevStore store, bool wasLeader, bool isGivenUp)
    {
        var who = wasLeader ? $"{store.Options.Name}, the leader," : store.Options.Name;
        var what = store.StatusUpdate.State == StoreState.Killed
            ? $"{who} was killed."
            : $"{who} failed: {store.StatusUpdate.Reason}";
        var next = isGivenUp ? "It failed repeatedly and is not restarted." : "It is restarted.";
        return WriteLineAsync($"{what} {next}");
    }

    /// <summary>Reports that a store has ended because it is no member anymore.</summary>
    public Task TellRemovalAsync(DevStore store) =>
        WriteLineAsync($"{store.Options.Name} was removed from the cluster and has stopped.");

    /// <summary>Reports a new leader, and the time without one if it is known.</summary>
    public Task ReportLeaderAsync(DevStore store, TimeSpan? without) => WriteLineAsync(
        $"{store.Options.Name} (process {ProcessOf(store)}) is the leader now"
        + (without is { } time
            ? string.Create(CultureInfo.InvariantCulture, $"; there was no leader for {time.TotalSeconds:F1} s.")
            : "."));

    /// <summary>Reports that a restarted store is running.</summary>
    public Task ReportReturnAsync(DevStore store) => WriteLineAsync(
        store.IsWell ? $"{store.Options.Name} is back as process {ProcessOf(store)}." : ComplaintOf(store));

    /// <summary>Writes a line of a store's log.</summary>
    public Task TellLogAsync(DevStore store, string line) =>
        Running.WriteLineAsync(_console.Error, $"{store.Options.Name}  {line}");

    private static string CountOf(int stores) => stores switch
    {
        1 => "one member",
        2 => "two members",
        3 => "three members",
        4 => "four members",
        _ => "five members",
    };

    private static string RoleOf(DevStore store) => store.StatusUpdate.State switch
    {
        StoreState.Leads => "leader",
        StoreState.Follows => "follower",
        _ => store.IsWiped ? "none, data lost" : "none yet",
    };

    private static string ProcessOf(DevStore store) =>
        store.Process?.Id.ToString(CultureInfo.InvariantCulture) ?? string.Empty;

    private string ComplaintOf(DevStore store) => store.IsWiped
        ? $"{store.Options.Name} lost its data, and the other members reject it. If it is still a member, "
            + $"`{_commandOf($"member remove {store.Options.Name}")}` removes it. To start again without data, stop "
            + $"all members and delete {_dataPath}"
        : $"{store.Options.Name} is not active yet"
            + (store.StatusUpdate.Reason.Length > 0 ? $": {store.StatusUpdate.Reason}" : ".");

    private Task WriteLineAsync(string line) => Running.WriteLineAsync(_console.Output, line);
}
