using System.Buffers;
using Google.Protobuf;
using Sampan.Grpc.Tests.Protos;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that no encoding hides elements from the count.</summary>
public sealed class MessageElementsTests
{
    private const int Max = 1000, Many = 100_000;

    [Fact]
    public void Nested_messages_and_entries_count_but_other_fields_do_not()
    {
        var message = new ReadOnlySequence<byte>(new Aviary
        {
            BirdName = ByteString.CopyFrom(Repeat("5200")),
            Seeds = -1,
            Annex = new() { Cages = { new Aviary { Songs = { "a", "b" } } } },
            Eggs = { ByteString.Empty },
            Seasons = { Aviary.Types.Season.Winter, Aviary.Types.Season.Spring },
        }.ToByteArray());

        Assert.False(MessageElements.Exceed(Aviary.Descriptor, message, 7));
        Assert.True(MessageElements.Exceed(Aviary.Descriptor, message, 6));
    }

    [Theory]
    [InlineData("", "5200")]
    [InlineData("", "5a00")]
    [InlineData("", "6001")]
    [InlineData("62a08d06", "01")] // A packed list.
    [InlineData("", "820400")] // One case of a oneof, again and again.
    [InlineData("4ac09a0c", "5200")] // In a nested message.
    [InlineData("4ac09a7c", "5200")] // Its length exceeds the request.
    [InlineData("a306a406", "5200")] // After a group.
    [InlineData("a106ffffffffffffffffa506ffffffff", "5200")] // After numbers of fixed size.
    [InlineData("", "d28080801000")] // The tag has more than 32 bits.
    [InlineData("0a8080808010", "5200")] // After a length with more than 32 bits.
    public void What_a_parser_would_multiply_is_refused_without_allocation(string start, string element)
    {
        var message = new ReadOnlySequence<byte>([.. Convert.FromHexString(start), .. Repeat(element)]);
        Assert.InRange(AllocationOfParsing(message), 4 * Many, long.MaxValue);
        Assert.True(MessageElements.Exceed(Aviary.Descriptor, message, Max));

        var before = GC.GetAllocatedBytesForCurrentThread();
        MessageElements.Exceed(Aviary.Descriptor, message, Max);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Many);
    }

    [Fact]
    public void Unknown_fields_are_accepted_and_dropped()
    {
        var message = new ReadOnlySequence<byte>(Repeat("a2060100"));

        Assert.False(MessageElements.Exceed(Aviary.Descriptor, message, Max));
        Assert.InRange(AllocationOfParsing(message), 0, Many);
    }

    private static byte[] Repeat(string element) =>
        Convert.FromHexString(string.Concat(Enumerable.Repeat(element, Many)));

    private static long AllocationOfParsing(ReadOnlySequence<byte> message)
    {
        var parser = MessageElements.ParserOf(Aviary.Descriptor);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Record.Exception(() => parser.ParseFrom(message));
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
