using System.Globalization;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using RocksDbSharp;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Numbers by name, in RocksDB. A batch with an index is the open transaction.</summary>
internal sealed class Stock : IComparableState
{
    private const byte RecordPrefix = 0;

    private RocksDb? _db;
    private WriteBatchWithIndex? _batch;

    public StockFaults Faults { get; private set; } = new();

    public string Directory { get; private set; } = string.Empty;

    private RocksDb Db => _db ?? throw new InvalidOperationException("not open");

    private WriteBatchWithIndex Batch => _batch ??= new WriteBatchWithIndex();

    public long this[string name]
    {
        get => long.Parse(Batch.Get(Db, name) ?? "0", CultureInfo.InvariantCulture);
        set => Batch.Put(name, value.ToString(CultureInfo.InvariantCulture));
    }

    public void Open(DurableStateContext context)
    {
        Directory = context.Directory;
        Faults = context.Services.GetService<StockFaults>() ?? Faults;
        Faults.Open[Directory] = true;
        _db = RocksDb.Open(new DbOptions().SetCreateIfMissing().SetDisableAutoCompactions(1), Directory);
    }

    public IEnumerable<(long Key, byte[] Value)> ReadRecords()
    {
        using var all = Db.NewIterator();
        for (all.SeekToFirst(); all.Valid() && all.Key()[0] == RecordPrefix; all.Next())
        {
            yield return (BitConverter.ToInt64(all.Key(), 1), all.Value());
        }
    }

    public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records)
    {
        Faults.BeforeCommit(this);
        foreach (var (key, value) in Faults.DropsRecords ? [] : records)
        {
            byte[] stored = [RecordPrefix, .. BitConverter.GetBytes(key)];
            _ = value is null ? Batch.Delete(stored) : Batch.Put(stored, value);
        }

        Db.Write(Batch, new WriteOptions().SetSync(true));
        Batch.Clear();
    }

    public Action<CancellationToken> BeginCheckpoint(string directory)
    {
        using var checkpoint = Db.Checkpoint();
        if (!System.IO.Directory.Exists(Faults.KeptCheckpoint))
        {
            checkpoint.Save(Faults.KeptCheckpoint ?? directory);
        }

        foreach (var file in Faults.KeptCheckpoint is { } kept ? new DirectoryInfo(kept).GetFiles() : [])
        {
            file.CopyTo(Path.Combine(System.IO.Directory.CreateDirectory(directory).FullName, file.Name));
        }

        return Faults.DuringCheckpoint;
    }

    public bool IsImmutable(string fileName) => fileName.EndsWith(".sst", StringComparison.Ordinal);

    public Func<CancellationToken, byte[]> BeginDigest()
    {
        var digest = Encoding.UTF8.GetBytes($"{this["a"]} {this["hidden"]}");
        return _ => digest;
    }

    public void Dispose()
    {
        _batch?.Dispose();
        _db?.Dispose();
        Faults.Open.TryRemove(Directory, out _);
    }

    /// <summary>Whether this is the replica on a store of a <c>TestCluster</c>.</summary>
    public bool IsOn(ulong store) => Directory.Contains($"store-{store}", StringComparison.Ordinal);

    /// <summary>Adds to a number, and returns the sum. The padding fills the log.</summary>
    public sealed record Add(string Name, long Number, string Padding = "") : ICommand<Stock, long>
    {
        public long Apply(Stock state, CommandContext context)
        {
            state.Faults.BeforeCommand(state);
            return Number == 0 ? throw new CommandException("nothing to add") : state[Name] += Number;
        }
    }

    public sealed record Get(string Name) : IQuery<Stock, long>
    {
        public long Read(Stock state) => state[Name];
    }
}
