using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.Testing.Regions;

namespace Sampan.Lives.Tests.Machines;

/// <summary>Stands for RocksDB on a simulated disk.</summary>
internal sealed class KeyDatabase(SimulatedRegionStorage storage) : IRegionStorage
{
    /// <summary>The value of this key is in a damaged block, which every read of its surroundings meets.</summary>
    public byte[]? DamagedKey { get; set; }

    public KeyDatabase Crash(Prng prng) => new(storage.Crash(prng)) { DamagedKey = DamagedKey };

    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        storage.TryRead(Check(key), out value);

    public void Write(StorageBatch batch) => storage.Write(batch);

    public IStorageView Freeze() => new View(this, storage.Freeze());

    public long EstimateBytes(in KeyRange range) => storage.EstimateBytes(range);

    public void Flush() => storage.Flush();

    private static FileSystemException Corruption() =>
        new(FileFailure.Device, "read", "regions", "Corruption: block checksum mismatch");

    private ReadOnlySpan<byte> Check(ReadOnlySpan<byte> key) =>
        DamagedKey is { } damaged && key.SequenceEqual(damaged) ? throw Corruption() : key;

    private sealed class View(KeyDatabase database, IStorageView view) : IStorageView
    {
        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
            view.TryRead(database.Check(key), out value);

        public IStorageCursor Scan(in KeyRange range) => view.Scan(Check(range));

        public IStorageCursor ScanBack(in KeyRange range) => view.ScanBack(Check(range));

        public void Dispose() => view.Dispose();

        private KeyRange Check(KeyRange range) =>
            database.DamagedKey is { } damaged && range.Contains(damaged) ? throw Corruption() : range;
    }
}
