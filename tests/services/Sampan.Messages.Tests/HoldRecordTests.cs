using Confluent.Kafka;
using Sampan.Messaging;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>A stored record of held keys stays readable, and a wrong one is not followed.</summary>
public sealed class HoldRecordTests
{
    [Fact]
    public void A_record_of_format_1_names_its_keys_and_its_last_message()
    {
        var text = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/compatibility/hold-record-1.txt"))
            .ReplaceLineEndings("\n");

        var record = Assert.IsType<HoldRecord>(HoldRecord.Parse(text));

        Assert.Equal(text, record.Write());
        Assert.Equal([17, 20], Enumerable.Range(0, 5000).Where(offset => record.AppliesTo(offset)));
        Assert.Equal(
            [new(HoldRecord.KeyOf(At(20, "ann"u8.ToArray())), 20, 4001), new(HoldRecord.KeyOf(At(4700)), 4700, 4701)],
            record.Keys);
        Assert.True(record.EndsWith(At(4711)));
        Assert.False(record.EndsWith(At(4712)));
        Assert.False(record.EndsWith(At(4711, timestampMs: 1_800_000_000_001)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("2 5 5 9 0")]
    [InlineData("1 5 5 9")]
    [InlineData("1 5 5 9 x")]
    [InlineData("1 5 5 -2 0")]
    [InlineData("1 5 5 9 0\n7 5")]
    [InlineData("1 5 5 9 0\n7 4 6")]
    [InlineData("1 5 5 9 0\n7 5 11")]
    [InlineData("1 5 5 9 0\n7 5 6\n7 8 9")]
    public void A_damaged_or_later_record_is_not_read(string text) => Assert.Null(HoldRecord.Parse(text));

    private static ConsumeResult<byte[]?, byte[]?> At(
        long offset, byte[]? key = null, long timestampMs = 1_800_000_000_000) => new()
        {
            Offset = offset,
            Message = new()
            {
                Key = key,
                Timestamp = new Timestamp(timestampMs, TimestampType.CreateTime),
                Headers = [new Header(MessageHeaders.Id, "order-17"u8.ToArray())],
            },
        };
}
