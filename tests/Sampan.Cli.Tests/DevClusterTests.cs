using System.CommandLine;
using System.Threading.Channels;
using Sampan.Cli.Dev;

namespace Sampan.Cli.Tests;

/// <summary>
/// Purpose: a store of a development cluster that fails repeatedly is not restarted forever. The stores are scripts
/// that write the same output as real ones.
/// </summary>
[Trait("Level", "Slow")]
public sealed class DevClusterTests
{
    [Fact]
    public async Task A_store_that_keeps_failing_at_once_is_left_down_with_its_reason()
    {
        await RunAsync(Script("echo 'sampan: The disk is gone.' >&2; exit 1"), async (output, stores) =>
        {
            stores[2].Process?.Kill();
            await output.UntilAsync("store3 was killed. It is restarted.");
            await output.UntilAsync("store3 failed: The disk is gone. It is restarted.");
            await output.UntilAsync("store3 failed: The disk is gone. It is restarted.");
            await output.UntilAsync("store3 failed: The disk is gone. It failed repeatedly and is not restarted.");
        });
    }

    [Fact]
    public async Task A_removed_store_is_not_restarted()
    {
        await RunAsync(Script("echo 'sampan: It was removed.' >&2; exit 3"), async (output, stores) =>
        {
            stores[2].Process?.Kill();
            await output.UntilAsync("store3 was killed. It is restarted.");
            Assert.Equal("store3 was removed from the cluster and has stopped.", await output.UntilAsync("."));
        });
    }

    /// <summary>This happens if the program is rebuilt while the cluster runs.</summary>
    [Fact]
    public async Task A_program_that_is_gone_ends_no_other_store()
    {
        await RunAsync(["/no/such/program"], async (output, stores) =>
        {
            stores[2].Process?.Kill();
            await output.UntilAsync("store3 was killed. It is restarted.");
            var told = await output.UntilAsync(" It failed repeatedly and is not restarted.");
            Assert.Matches("^store3 failed: .*/no/such/program.*No such file or directory", told);
            stores[0].Process?.Kill();
            await output.UntilAsync("store1, the leader, was killed. It is restarted.");
        });
    }

    [Fact]
    public async Task Who_leads_after_the_leader_died_is_told_with_the_time_without_one()
    {
        await RunAsync(Script(Saying("Leads 2")), async (output, stores) =>
        {
            stores[0].Process?.Kill();
            await output.UntilAsync("store1, the leader, was killed. It is restarted.");
            var told = await output.UntilAsync(" s.");
            Assert.Matches(@"^store1 \(process \d+\) is the leader now; there was no leader for \d+\.\d s\.$", told);
        });
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, false)]
    public void Only_the_store_without_data_is_named(int number, bool isWiped)
    {
        const string Reason = "Last refused connection: store 78c0676bdcb05b6c (store1) has incarnation 1, but another "
            + "one was recorded: it lost its data directory, or two stores run with this ID.";
        var store = new DevStore { Number = number, Options = DevCommand.OptionsOf(number, 12379, "data") };
        store.StatusUpdate = new StatusUpdate(StoreState.Waits, Reason: Reason);
        Assert.Equal(isWiped, store.IsWiped);
    }

    [Fact]
    public async Task The_start_is_reported_at_once_and_then_store_by_store()
    {
        using var output = new LineWriter();
        string[] expected = [];
        await RunAsync(
            ["unused"],
            (_, stores) =>
            {
                expected =
                [
                    .. stores.Select(store => $"  {store.Options.Name}: process {store.Process?.Id} has started"),
                    .. stores.Select(store =>
                        $"  {store.Options.Name}: has opened its data and serves clients at {store.Endpoint}"),
                ];
                return Task.CompletedTask;
            },
            output);
        Assert.Equal("Starting three members on this machine, with their data in data", output.Read[0]);
        // The stores start at the same time, so their order varies.
        Assert.Equal(expected.Order(StringComparer.Ordinal), output.Read[1..7].Order(StringComparer.Ordinal));
    }

    // A script that behaves like a store: it reports that it listens, waits for permission to open its data, reports
    // its state, and ends when its standard input ends.
    private static string Saying(string news) =>
        $"echo 'Listens 0 '; head -c 1 > /dev/null; echo '{news} '; exec cat";

    private static string[] Script(string text) => ["sh", "-c", text];

    private static async Task RunAsync(string[] secondLife, Func<LineWriter, DevStore[], Task> act)
    {
        using var output = new LineWriter();
        await RunAsync(secondLife, act, output);
    }

    private static async Task RunAsync(
        string[] secondLife, Func<LineWriter, DevStore[], Task> act, LineWriter output)
    {
        var stores = Enumerable.Range(0, 3)
            .Select(i => new DevStore { Number = i, Options = DevCommand.OptionsOf(i, 12379, "data") }).ToArray();
        var console = new InvocationConfiguration { Output = output, Error = TextWriter.Null };
        using var stop = new CancellationTokenSource();
        var begun = new HashSet<DevStore>();
        var text = new DevText(console, "data", command => command);
        var cluster = new DevCluster(stores, CommandOf, text, TimeProvider.System);
        var running = cluster.RunAsync(stop.Token);
        await output.UntilAsync("Press Ctrl-C to stop them.");
        await act(output, stores);
        await stop.CancelAsync();
        Assert.Null(await running);

        string[] CommandOf(DevStore store) =>
            begun.Add(store) ? Script(Saying(store.Number == 0 ? "Leads 1" : "Follows 1")) : secondLife;
    }

    /// <summary>Passes on each written line.</summary>
    private sealed class LineWriter : StringWriter
    {
        // The limit only ends a failing test.
        private static readonly TimeSpan _timeLimit = TimeSpan.FromMinutes(1);

        private readonly Channel<string> _written = Channel.CreateUnbounded<string>();

        public List<string> Read { get; } = [];

        public override async Task WriteLineAsync(string? value) =>
            await _written.Writer.WriteAsync(value ?? string.Empty);

        public async Task<string> UntilAsync(string end)
        {
            while (true)
            {
                var text = await _written.Reader.ReadAsync().AsTask().WaitAsync(_timeLimit, TimeProvider.System);
                Read.Add(text);
                if (text.EndsWith(end, StringComparison.Ordinal))
                {
                    return text;
                }
            }
        }
    }
}
