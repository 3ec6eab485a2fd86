using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace Sampan.Model;

/// <summary>
/// The body of format 2 (<see cref="ConfigurationCodec"/>): the highest replica ID, and each member with its roles and
/// its address.
/// </summary>
internal static class ConfigurationRoles
{
    private const int HeaderBytes = 8 + 4;
    private const int MemberBytes = ConfigurationLists.MemberBytes + 2;
    private const byte Voter = 1;
    private const byte Outgoing = 2;
    private const byte Learner = 4;
    private const byte LearnerNext = 8;

    /// <summary>The size of the body.</summary>
    public static int SizeOf(Configuration configuration)
    {
        var bytes = HeaderBytes + (configuration.Members.Length * MemberBytes);
        foreach (var member in configuration.Members)
        {
            bytes += Encoding.UTF8.GetByteCount(member.Address ?? string.Empty);
        }

        return bytes;
    }

    /// <summary>Writes the body.</summary>
    public static void Write(Span<byte> destination, Configuration configuration)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, configuration.HighestReplica.Value);
        BinaryPrimitives.WriteInt32LittleEndian(destination[8..], configuration.Members.Length);
        destination = destination[HeaderBytes..];
        foreach (var member in configuration.Members)
        {
            ConfigurationLists.WriteMember(destination, member);
            destination[MemberBytes - 2] = RolesOf(configuration, member.Replica);
            var length = Encoding.UTF8.GetBytes(member.Address ?? string.Empty, destination[MemberBytes..]);
            destination[MemberBytes - 1] = (byte)length;
            destination = destination[(MemberBytes + length)..];
        }
    }

    /// <summary>Reads the body; null if it is incomplete, has bytes left, or contains an invalid address.</summary>
    public static ConfigurationParts? Read(ReadOnlySpan<byte> source, out ReplicaId highest)
    {
        highest = ReplicaId.None;
        if (source.Length < HeaderBytes)
        {
            return null;
        }

        highest = new ReplicaId(BinaryPrimitives.ReadUInt64LittleEndian(source));
        source = source[8..];
        if (!ConfigurationLists.TryReadCount(ref source, MemberBytes, out var count))
        {
            return null;
        }

        var members = new Member[count];
        var roles = new byte[count];
        for (var i = 0; i < count; i++)
        {
            if (!TryReadMember(ref source, out members[i], ref roles[i]))
            {
                return null;
            }
        }

        return source.Length > 0 ? null : new ConfigurationParts
        {
            Voters = With(Voter, members, roles),
            Outgoing = With(Outgoing, members, roles),
            Learners = With(Learner, members, roles),
            LearnersNext = With(LearnerNext, members, roles),
            Members = members,
        };
    }

    private static bool TryReadMember(ref ReadOnlySpan<byte> source, out Member member, ref byte roles)
    {
        member = default;
        if (source.Length < MemberBytes || source[MemberBytes - 2] >= LearnerNext * 2
            || source[MemberBytes - 1] > source.Length - MemberBytes)
        {
            return false;
        }

        member = ConfigurationLists.ReadMember(source);
        roles = source[MemberBytes - 2];
        var text = source.Slice(MemberBytes, source[MemberBytes - 1]);
        source = source[(MemberBytes + text.Length)..];
        if (text.Length == 0)
        {
            return true;
        }

        var address = Utf8.IsValid(text) ? Encoding.UTF8.GetString(text) : string.Empty;
        if (!StoreAddress.TryParse(address, out _))
        {
            return false;
        }

        member = member with { Address = address };
        return true;
    }

    private static byte RolesOf(Configuration configuration, ReplicaId replica)
    {
        var roles = configuration.Voters.BinarySearch(replica) >= 0 ? Voter : 0;
        roles |= configuration.VotersOutgoing.BinarySearch(replica) >= 0 ? Outgoing : 0;
        roles |= configuration.Learners.BinarySearch(replica) >= 0 ? Learner : 0;
        roles |= configuration.LearnersNext.BinarySearch(replica) >= 0 ? LearnerNext : 0;
        return (byte)roles;
    }

    private static ReplicaId[] With(byte role, Member[] members, byte[] roles)
    {
        var replicas = new List<ReplicaId>();
        for (var i = 0; i < members.Length; i++)
        {
            if ((roles[i] & role) != 0)
            {
                replicas.Add(members[i].Replica);
            }
        }

        return [.. replicas];
    }
}
