using Sampan.Base;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.Tests.Fixture;

namespace Sampan.Queue.Machine.Tests;

public sealed class RecordBatchTests
{
    [Theory]
    [InlineData(16, 1, nameof(BatchProblem.OldFormat))]
    [InlineData(11, 200, nameof(BatchProblem.Corrupt))]
    [InlineData(8, 200, nameof(BatchProblem.Corrupt))]
    [InlineData(11, 70, nameof(BatchProblem.InvalidRecords))]
    [InlineData(22, 0x10, nameof(BatchProblem.Transactional))]
    [InlineData(22, 0x20, nameof(BatchProblem.Transactional))]
    [InlineData(22, 5, nameof(BatchProblem.UnknownCompression))]
    [InlineData(22, 4, nameof(BatchProblem.None))]
    [InlineData(26, 2, nameof(BatchProblem.InvalidRecords))]
    [InlineData(43, 0, nameof(BatchProblem.InvalidRecords))]
    [InlineData(61, 100, nameof(BatchProblem.InvalidRecords))]
    [InlineData(64, 2, nameof(BatchProblem.InvalidRecords))]
    [InlineData(66, 22, nameof(BatchProblem.InvalidRecords))]
    [InlineData(77, 2, nameof(BatchProblem.InvalidRecords))]
    [InlineData(70, 9, nameof(BatchProblem.None))]
    public void Changed_field_is_found_although_the_CRC_is_right(int position, byte value, string expected)
    {
        var batch = new TestBatch(2).Encode();
        batch[position] = value;
        Assert.Equal(expected, RecordBatch.Check(TestBatch.Seal(batch)).ToString());
    }

    [Fact]
    public void Incomplete_or_changed_batch_is_corrupt()
    {
        var batch = new TestBatch(2).Encode();
        for (var i = 0; i < batch.Length; i++)
        {
            Assert.Equal(BatchProblem.Corrupt, RecordBatch.Check(batch.AsSpan(0, i)));
        }

        batch[^2] ^= 1;
        Assert.Equal(BatchProblem.Corrupt, RecordBatch.Check(batch));
    }

    [Fact]
    public void Largest_batch_has_1_MiB_of_messages()
    {
        var largest = new TestBatch(1, (1 << 20) - 11).Encode();
        Assert.Equal(RecordBatch.SizeBytesMax, largest.Length);
        Assert.Equal(BatchProblem.None, RecordBatch.Check(largest));
        Assert.Equal(BatchProblem.TooLarge, RecordBatch.Check(new TestBatch(1, (1 << 20) - 10).Encode()));
        Assert.Equal(BatchProblem.InvalidRecords, RecordBatch.Check(new TestBatch(0).Encode()));
    }

    [Fact]
    public void Joined_CRC_is_that_of_both_parts()
    {
        var bytes = new byte[(1 << 21) + 20];
        new Prng(1).Fill(bytes);
        foreach (var length in (int[])[0, 1, 4075, 1 << 20, (1 << 21) - 1])
        {
            var joined = Crc32C.Join(Crc32C.Of(bytes.AsSpan(0, 21)), Crc32C.Of(bytes.AsSpan(21, length)), length);
            Assert.Equal(Crc32C.Of(bytes.AsSpan(0, 21 + length)), joined);
        }
    }
}
