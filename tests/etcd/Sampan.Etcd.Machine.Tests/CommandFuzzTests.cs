using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Messages;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport;

namespace Sampan.Etcd.Machine.Tests;

/// <summary>
/// Purpose: for any command or query, the state machine returns a defined result that is equal on all members, and its
/// memory use is proportional to the input. The test mutates the structure of messages, and truncates a small corpus at
/// each byte and flips each of its bits. SAMPAN_FUZZ sets the number of mutations.
/// </summary>
public sealed class CommandFuzzTests
{
    private static readonly Config Many = RandomCases.Of(usual: 2_000);

    private readonly MachineUnderTest _one = new();
    private readonly MachineUnderTest _two = new();

    [Fact]
    public void Commands_of_any_structure_are_done_or_refused_alike()
    {
        ForAll(prng =>
        {
            var command = new RandomCommands(prng.Next()).Whole();
            var headBytes = command[0] == (byte)EtcdCommandKind.BoundedTxn ? 9 : 1;
            Apply([.. command[..headBytes], .. MessageMutations.Of(prng, command[headBytes..])]);
        });
        Assert.Equal(_one.Hash(), _two.Hash());
        Assert.Equal(_one.Snapshot().Bytes, _two.Snapshot().Bytes);
    }

    [Fact]
    public void Queries_of_any_structure_are_answered_or_refused()
    {
        for (var i = 0; i < 20; i++)
        {
            _one.Put($"k{i}", "v");
        }

        var hash = _one.Hash();
        ForAll(prng =>
        {
            var random = new RandomCommands(prng.Next());
            var txn = MessageMutations.Of(prng, random.Txn(depth: 2).ToByteArray());
            var range = MessageMutations.Of(prng, random.Range().ToByteArray());
            Bounded(range, () => _one.Read(EtcdCodec.Encode(EtcdQueryKind.Range, range)));
            Bounded(txn, () => _one.Read(EtcdCodec.Encode(EtcdQueryKind.Txn, txn)), Operations(txn));
        });
        Assert.Equal(hash, _one.Hash());
    }

    [Fact]
    public void No_truncation_and_no_flipped_bit_brings_a_member_down()
    {
        foreach (var command in Corpus())
        {
            AssertEach(command, Apply);
        }

        Assert.Equal(_one.Hash(), _two.Hash());
    }

    /// <summary>
    /// Services and state machine parse frequent requests without a copy. Other versions may use the generated parser,
    /// so both must agree.
    /// </summary>
    [Fact]
    public void Fields_that_are_read_in_place_are_those_that_the_parser_reads()
    {
        var inPlace = 0;
        ForAll(prng =>
        {
            var random = new RandomCommands(prng.Next());
            inPlace += Agrees(MessageMutations.Of(prng, random.Put().ToByteArray())) ? 1 : 0;
            Agrees(random.Damaged(random.Put().ToByteArray()));
            Agrees(MessageMutations.Of(prng, random.Range().ToByteArray()));
        });
        AssertEach(Corpus()[0][1..], message => Agrees(message));
        Assert.InRange(inPlace, Many.MaxTest / 10, Many.MaxTest);
    }

    /// <summary>For such lengths, the library reads outside its buffer and throws an unexpected exception.</summary>
    [Fact]
    public void A_length_near_the_largest_number_is_malformed()
    {
        for (var rest = 0; rest < 12; rest++)
        {
            // A put in an operation of a transaction, followed by empty keys.
            var keys = Enumerable.Range(0, rest).SelectMany(_ => (byte[])[0x0a, 0x00]);
            byte[] put = [0x12, 0xff, 0xff, 0xff, 0xff, 0x07, .. keys];
            byte[] txn = [0x12, (byte)put.Length, .. put];
            Assert.False(RequestParsers.TryParse(RequestParsers.Txn, txn, out _));
            Assert.Equal([(byte)EtcdError.Malformed], _one.Apply(EtcdCodec.EncodeTxn(9, txn)));
        }
    }

    /// <summary>A message that is parsed and encoded again stays the same.</summary>
    [Fact]
    public void A_request_that_was_read_is_written_and_read_alike() => ForAll(prng =>
    {
        var message = MessageMutations.Of(prng, new RandomCommands(prng.Next()).Txn(depth: 2).ToByteArray());
        if (RequestParsers.TryParse(RequestParsers.Txn, message, out var first))
        {
            var written = first.ToByteArray();
            Assert.True(RequestParsers.TryParse(RequestParsers.Txn, written, out var second));
            Assert.Equal(first, second);
            Assert.Equal(written, second.ToByteArray());
        }
    });

    /// <summary>
    /// An operation has two bytes. A parser would create a hundred megabytes of objects before the operations are
    /// counted.
    /// </summary>
    [Fact]
    public void Fields_that_nobody_knows_take_no_memory()
    {
        var message = new List<byte>(new PutRequest { Key = ByteString.CopyFromUtf8("k") }.ToByteArray());
        for (var field = 20u; field < 100_000; field++)
        {
            var tag = field << 3;
            message.AddRange([(byte)(tag | 0x80), (byte)((tag >> 7) | 0x80), (byte)(tag >> 14), 1]);
        }

        var command = EtcdCodec.Encode(EtcdCommandKind.Put, [.. message]);
        Assert.Equal((byte)EtcdError.None, Bounded(command, () => _one.Apply(command))[0]);
    }

    private static void ForAll(Action<Prng> check) => Prop.ForAll(
        Gen.Choose(1, int.MaxValue).ToArbitrary(),
        seed => check(new Prng((ulong)seed))).Check(Many);

    private static byte[][] Corpus()
    {
        var random = new RandomCommands(seed: 7);
        var txn = random.Txn(depth: 2);
        txn.Success.Add(new RequestOp { RequestPut = random.Put() });
        return
        [
            EtcdCodec.Encode(EtcdCommandKind.Put, new PutRequest
            {
                Key = ByteString.CopyFromUtf8("key"),
                Value = ByteString.CopyFromUtf8("value"),
                PrevKv = true,
            }.ToByteArray()),
            EtcdCodec.Encode(EtcdCommandKind.DeleteRange, new DeleteRangeRequest
            {
                Key = ByteString.CopyFromUtf8("k1"),
                RangeEnd = ByteString.CopyFromUtf8("k3"),
                PrevKv = true,
            }.ToByteArray()),
            EtcdCodec.EncodeTxn(1000, txn.ToByteArray()),
            EtcdCodec.Encode(EtcdCommandKind.Compaction, new CompactionRequest { Revision = 3 }.ToByteArray()),
            EtcdCodec.Encode(EtcdCommandKind.PublishMember, new Member { ID = 3, Name = "m" }.ToByteArray()),
        ];
    }

    private static void AssertEach(byte[] bytes, Action<byte[]> check)
    {
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var changed = bytes.ToArray();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            check(changed);
        }

        for (var length = 0; length < bytes.Length; length++)
        {
            check(bytes[..length]);
        }
    }

    private static bool Agrees(byte[] message)
    {
        if (PutFields.TryRead(message, out var put))
        {
            var parsed = PutFields.Of(PutRequest.Parser.ParseFrom(message));
            Assert.Equal(parsed.Key, put.Key);
            Assert.Equal(parsed.Value, put.Value);
            Assert.Equal(
                (parsed.Lease, parsed.PrevKv, parsed.IgnoreValue, parsed.IgnoreLease),
                (put.Lease, put.PrevKv, put.IgnoreValue, put.IgnoreLease));
        }

        if (RangeFields.TryRead(message, out var range))
        {
            var parsed = RangeRequest.Parser.ParseFrom(message);
            Assert.Equal(parsed.Key.Span, range.Key);
            Assert.Equal(
                (parsed.Serializable, parsed.KeysOnly, parsed.CountOnly),
                (range.Serializable, range.KeysOnly, range.CountOnly));
        }

        return PutFields.TryRead(message, out _);
    }

    // An operation is an object, however few bytes it has. The number of operations has its own limit.
    private static byte[] Bounded(byte[] input, Func<byte[]> act, long operations = 0)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var result = act();
        Assert.InRange(
            GC.GetAllocatedBytesForCurrentThread() - before,
            0,
            (4 * (input.Length + result.Length)) + (64 * 1024) + (operations * 500));
        Assert.True(Enum.IsDefined((EtcdError)result[0]));
        return result;
    }

    private static long Operations(ReadOnlySpan<byte> txn) => TxnCount.Of(txn, long.MaxValue / 2);

    private void Apply(byte[] command)
    {
        var txn = command switch
        {
            [(byte)EtcdCommandKind.Txn, .. var rest] => rest,
            [(byte)EtcdCommandKind.BoundedTxn, _, _, _, _, _, _, _, _, .. var rest] => rest,
            _ => [],
        };
        var result = Bounded(command, () => _one.Apply(command), Operations(txn));
        Assert.Equal(result, _two.Apply(command));
    }
}
