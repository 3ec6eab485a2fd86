using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sampan.Base;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Io;

namespace Sampan.Cli.KeyValues;

/// <summary><c>sampan kv load</c>: writes many keys, to try out a cluster with much data.</summary>
internal static class LoadCommand
{
    private const int ValueBytesMax = 1 << 20;

    // A prime above all numbers of keys, so its multiples reach each key once, in a mixed order.
    private const long Step = 2_654_435_761;

    /// <summary>Creates the command.</summary>
    public static ExplainedCommand Create(ConnectionOptions connection)
    {
        var keys = Numbers.Option("--keys", "Number of keys.", 100_000, (1, int.MaxValue));
        var size = Numbers.Size("--value-size", "Size of a value in bytes.", 256, (0, ValueBytesMax));
        var clients = Numbers.Option("--clients", "Number of concurrent writes.", 64, (1, 10_000));
        var prefix = new Option<string>("--prefix")
        {
            Description = "The key prefix.",
            HelpName = "text",
            DefaultValueFactory = _ => "load/",
        };
        var command = new ExplainedCommand(
            "load",
            "Writes generated keys, to test a cluster with a large data set.",
            """
            Each key is the prefix followed by a number. The keys are written in shuffled
            order, with random values.

            Examples:
              sampan kv load --keys 1000000 --value-size 1000
              sampan kv delete load/ --prefix
            """)
        {
            keys, size, clients, prefix,
        };
        command.SetAction((parsed, cancellation) => connection.RunStoreAsync(parsed, async store =>
        {
            var (count, beginning) = (parsed.GetValue(keys), parsed.GetValue(prefix));
            var (valueBytes, random) = (parsed.GetValue(size), new Prng(1));
            var time = new BootTimeProvider();
            var progress = new KeyProgress(parsed.InvocationConfiguration.Error, count, time);
            var all = Enumerable.Range(0, count).Select(i =>
            {
                var number = (i * Step % count).ToString("D10", CultureInfo.InvariantCulture);
                var value = new byte[valueBytes];
                random.Fill(value);
                return new KeyValue($"{beginning}{number}", value, Revision: 0);
            });
            await progress.ShowAsync(BulkKeyWriter.RunAsync(
                store, all.ToAsyncEnumerable(), parsed.GetValue(clients), progress, time, cancellation));
            await parsed.InvocationConfiguration.Output.WriteLineAsync($"Wrote {progress}.");
            return 0;
        }));
        return command;
    }
}
