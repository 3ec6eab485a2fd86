using System.Buffers.Binary;

namespace Sampan.Model;

/// <summary>The body of format 1 (<see cref="ConfigurationCodec"/>): lists of IDs, and the members.</summary>
internal static class ConfigurationLists
{
    /// <summary>The size of a member without its address and roles.</summary>
    public const int MemberBytes = 36;

    /// <summary>The size of the body.</summary>
    public static int SizeOf(Configuration configuration)
    {
        var ids = configuration.Voters.Length + configuration.VotersOutgoing.Length
            + configuration.Learners.Length + configuration.LearnersNext.Length;
        return (5 * 4) + (ids * 8) + (configuration.Members.Length * MemberBytes);
    }

    /// <summary>Writes the body.</summary>
    public static void Write(Span<byte> destination, Configuration configuration)
    {
        destination = WriteIds(destination, configuration.Voters);
        destination = WriteIds(destination, configuration.VotersOutgoing);
        destination = WriteIds(destination, configuration.Learners);
        destination = WriteIds(destination, configuration.LearnersNext);
        BinaryPrimitives.WriteInt32LittleEndian(destination, configuration.Members.Length);
        destination = destination[4..];
        foreach (var member in configuration.Members)
        {
            WriteMember(destination, member);
            destination = destination[MemberBytes..];
        }
    }

    /// <summary>Reads the body; null if it has another length than its counts require.</summary>
    public static ConfigurationParts? Read(ReadOnlySpan<byte> source)
    {
        if (!TryReadIds(ref source, out var voters)
            || !TryReadIds(ref source, out var outgoing)
            || !TryReadIds(ref source, out var learners)
            || !TryReadIds(ref source, out var learnersNext)
            || !TryReadCount(ref source, MemberBytes, out var count)
            || source.Length != count * MemberBytes)
        {
            return null;
        }

        var members = new Member[count];
        for (var i = 0; i < count; i++)
        {
            members[i] = ReadMember(source[(i * MemberBytes)..]);
        }

        return new ConfigurationParts
        {
            Voters = voters,
            Outgoing = outgoing,
            Learners = learners,
            LearnersNext = learnersNext,
            Members = members,
        };
    }

    /// <summary>Reads a count of items that are in the source, and skips it.</summary>
    public static bool TryReadCount(ref ReadOnlySpan<byte> source, int itemBytes, out int count)
    {
        count = 0;
        if (source.Length < 4)
        {
            return false;
        }

        count = BinaryPrimitives.ReadInt32LittleEndian(source);
        source = source[4..];
        return count is >= 0 and <= Configuration.MembersMax && count <= source.Length / itemBytes;
    }

    /// <summary>Writes a member without its address.</summary>
    public static void WriteMember(Span<byte> destination, Member member)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, member.Replica.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[8..], member.Store.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], member.Incarnation.High);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[24..], member.Incarnation.Low);
        BinaryPrimitives.WriteInt32LittleEndian(destination[32..], member.Priority);
    }

    /// <summary>Reads a member without its address.</summary>
    public static Member ReadMember(ReadOnlySpan<byte> source) => new(
        new ReplicaId(BinaryPrimitives.ReadUInt64LittleEndian(source)),
        new StoreId(BinaryPrimitives.ReadUInt64LittleEndian(source[8..])),
        new Incarnation(
            BinaryPrimitives.ReadUInt64LittleEndian(source[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(source[24..])),
        BinaryPrimitives.ReadInt32LittleEndian(source[32..]));

    private static Span<byte> WriteIds(Span<byte> destination, ReadOnlySpan<ReplicaId> replicas)
    {
        BinaryPrimitives.WriteInt32LittleEndian(destination, replicas.Length);
        destination = destination[4..];
        foreach (var replica in replicas)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(destination, replica.Value);
            destination = destination[8..];
        }

        return destination;
    }

    private static bool TryReadIds(ref ReadOnlySpan<byte> source, out ReplicaId[] replicas)
    {
        replicas = [];
        if (!TryReadCount(ref source, itemBytes: 8, out var count))
        {
            return false;
        }

        replicas = new ReplicaId[count];
        for (var i = 0; i < count; i++)
        {
            replicas[i] = new ReplicaId(BinaryPrimitives.ReadUInt64LittleEndian(source[(i * 8)..]));
        }

        source = source[(count * 8)..];
        return true;
    }
}
