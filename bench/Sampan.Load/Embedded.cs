using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Load;

/// <summary>
/// Measures what typed commands cost beside commands of bytes: the processor time of a proposal in one embedded store,
/// with the same number of callers, alternately.
/// </summary>
internal sealed class Embedded
{
    private const int Callers = 64;

    private static readonly byte[] _bytes = new byte[44];

    private readonly int _runs;
    private readonly int _commands;

    /// <summary>A measurement with this many runs, each with this many commands of each kind.</summary>
    public Embedded(int runs, int commands)
    {
        _runs = runs;
        _commands = commands;
    }

    /// <summary>Returns the medians as text.</summary>
    public async Task<string> RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-load-").FullName;
        try
        {
            await using var store = await SampanStore.StartAsync(
                new SampanOptions { DataPath = folder },
                groups => groups.AddGroup(2, new Machines()).AddGroup<Counter>(1).Command<Counter.Add>("add"));
            var typed = store.Group<Counter>();
            await typed.ProposeAsync(new Counter.Add(1));
            await typed.ReadAsync(state => state.Sum);
            store.Raft.TryGet(new GroupId(2), out var group);
            var raw = group ?? throw new InvalidOperationException("group 2 is missing");
            var (ofTyped, ofRaw, ofJson) = (new List<double>(), new List<double>(), new List<double>());
            // The first run only compiles the code.
            for (var run = 0; run <= _runs; run++)
            {
                var one = await MeasureAsync(
                    async () => await typed.ProposeAsync(new Counter.Add(1)));
                var other = await MeasureAsync(
                    async () => await raw.ProposeAsync(_bytes, CancellationToken.None));
                var json = await MeasureAsync(static () =>
                {
                    Counter.RunJson();
                    return ValueTask.CompletedTask;
                });
                if (run > 0)
                {
                    ofTyped.Add(one);
                    ofRaw.Add(other);
                    ofJson.Add(json);
                }
            }

            var (a, b, c) = (Median(ofTyped), Median(ofRaw), Median(ofJson));
            return string.Create(
                CultureInfo.InvariantCulture,
                $"CPU of a command, {Callers} callers: typed {a:f1} us, of which JSON {c:f1} us; bytes {b:f1} us; "
                + $"ratio without JSON {(a - c) / b:f2}");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    private async Task<double> MeasureAsync(Func<ValueTask> command)
    {
        using var process = Process.GetCurrentProcess();
        var begun = process.TotalProcessorTime;
        var left = _commands;
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            await Task.Yield();
            while (Interlocked.Decrement(ref left) >= 0)
            {
                await command();
            }
        }));
        process.Refresh();
        return (process.TotalProcessorTime - begun).TotalMicroseconds / _commands;
    }

    private sealed class Counter
    {
        public long Sum { get; set; }

        /// <summary>What the library does with the JSON of a command and its result.</summary>
        public static void RunJson()
        {
            var command = JsonSerializer.SerializeToUtf8Bytes(new Add(1));
            JsonSerializer.Deserialize<Add>(command);
            JsonSerializer.Deserialize<Add>(command);
            JsonSerializer.Deserialize<long>(JsonSerializer.SerializeToUtf8Bytes(1L));
        }

        public sealed record Add(long Number) : ICommand<Counter, long>
        {
            public long Apply(Counter state, CommandContext context) => state.Sum += Number;
        }
    }

    private sealed class Machines : IStateMachineFactory
    {
        public IStateMachine Create(GroupId group) => new Machine();

        public void Delete(GroupId group)
        {
            // The state is in memory.
        }
    }

    private sealed class Machine : IStateMachine
    {
        private long _sum;

        public ulong AppliedIndex => 0;

        public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
        {
            for (var i = 0; i < commands.Length; i++)
            {
                _sum++;
                context.SetResult(i, BitConverter.GetBytes(_sum));
            }

            return commands.Length;
        }

        public void Read(ReadContext context, ReadOnlyMemory<byte> query) => throw new NotSupportedException();

        public ISnapshotWriter BeginSnapshot() => new Writer(_sum);

        public void Install(ISnapshotSource snapshot) => throw new NotSupportedException();

        private sealed class Writer(long sum) : ISnapshotWriter
        {
            public bool WriteNext(ISnapshotSink sink)
            {
                sink.BeginFile("sum");
                sink.Write(BitConverter.GetBytes(sum));
                return false;
            }

            public void Dispose()
            {
                // It holds a number.
            }
        }
    }
}
