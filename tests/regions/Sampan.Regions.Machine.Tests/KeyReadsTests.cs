using Sampan.Base;
using Sampan.Engine;
using Sampan.Model;
using Sampan.Regions.Machine.Reads;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Tests;

/// <summary>Tests that a query reads only those keys from the disk that it needs and that are not in memory.</summary>
public sealed class KeyReadsTests
{
    [Theory]
    [InlineData(1, 50)]
    [InlineData(RegionLimits.PageBytes / 4, 2)]
    public void Planned_reads_give_the_answer_and_end_behind_a_full_page(int valueBytes, int diskReads)
    {
        using var view = new HalfCached(valueBytes);
        var reads = new KeyReads(
            view, new RegionKeys(new GroupId(1)), [.. Enumerable.Range(0, 100).Select(key => new[] { (byte)key })]);

        while (reads.Plan(readsMax: 2) is { Count: > 0 } planned)
        {
            Assert.InRange(planned.Count, 1, 2);
            planned.ToList().ForEach(read => read());
        }

        Assert.All(Enumerable.Range(0, 2 * diskReads), key => Assert.Equal(key, reads.Read(key).Span[0]));
        Assert.Equal(diskReads, view.DiskReads);
    }

    // The even keys are in memory. A value begins with its key. A get never scans, so a scan fails the test.
    private sealed class HalfCached(int valueBytes) : IStorageView
    {
        public int DiskReads { get; private set; }

        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            (value, DiskReads) = (ValueOf(key), DiskReads + 1);
            return true;
        }

        public bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            value = key[^1] % 2 == 0 ? ValueOf(key) : default(ReadOnlyMemory<byte>);
            return value.IsEmpty ? null : true;
        }

        public IStorageCursor Scan(in KeyRange range) => throw new NotSupportedException();

        public IStorageCursor ScanBack(in KeyRange range) => throw new NotSupportedException();

        public void Dispose()
        {
            // It holds nothing.
        }

        private byte[] ValueOf(ReadOnlySpan<byte> key) => [key[^1], .. new byte[valueBytes - 1]];
    }
}
