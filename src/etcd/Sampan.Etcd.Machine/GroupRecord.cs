using Google.Protobuf;
using Sampan.Etcd.Machine.Messages;
using Sampan.Model;
using EtcdMember = Sampan.Protocol.Etcd.Member;

namespace Sampan.Etcd.Machine;

/// <summary>
/// The record with which members a further group of the cluster begins. It is a <see cref="EtcdMember"/> whose ID is
/// that of the group, with the configuration of etcd's group at that time in an additional field. Members of earlier
/// releases keep it without knowing it (docs/internals/disk-format.md). Clients do not see it, because no member has
/// this ID.
/// </summary>
internal static class GroupRecord
{
    // Stored logs and snapshots contain this number, so it never changes. etcd's own numbers are low.
    private const int ConfigurationField = 1000;
    private const uint ConfigurationTag = (ConfigurationField << 3) | (uint)WireFormat.WireType.LengthDelimited;

    // Added to the ID of a group for the record that a client needs it. No group has this bit.
    private const ulong DemandBit = 1UL << 63;

    /// <summary>
    /// The ID of the record that a client needs a group. It has no other meaning than to exist, so it can be written at
    /// any time, and never replaces the record with the first voters.
    /// </summary>
    public static ulong DemandIdOf(GroupId group) => group.Value | DemandBit;

    /// <summary>Encodes the command that stores it.</summary>
    public static byte[] EncodeDemand(GroupId group) => EtcdCodec.Encode(
        EtcdCommandKind.PublishMember,
        new EtcdMember { ID = DemandIdOf(group), Name = $"demand for group {group}" }.ToByteArray());

    /// <summary>Creates the record of a group whose first voters are those of this configuration.</summary>
    public static EtcdMember Create(GroupId group, Configuration founders)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
        {
            output.WriteTag(ConfigurationTag);
            output.WriteBytes(ByteString.CopyFrom(ConfigurationCodec.Encode(founders)));
        }

        var record = new EtcdMember { ID = group.Value };
        record.MergeFrom(bytes.ToArray());
        return record;
    }

    /// <summary>Encodes the command that stores such a record.</summary>
    public static byte[] Encode(GroupId group, Configuration founders) =>
        EtcdCodec.Encode(EtcdCommandKind.PublishMember, Create(group, founders).ToByteArray());

    /// <summary>Returns the configuration in a record; null if it is the record of a member.</summary>
    public static Configuration? FoundersIn(EtcdMember record)
    {
        var input = new CodedInputStream(record.ToByteArray());
        while (input.ReadTag() is > 0 and var tag)
        {
            if (tag == ConfigurationTag)
            {
                return ConfigurationCodec.TryDecode(input.ReadBytes().Span, out var founders) ? founders : null;
            }

            input.SkipLastField();
        }

        return null;
    }

    /// <summary>
    /// The name of the command that stores the record of a group. Only programs with the group know it, so the command
    /// is refused until all voters run one.
    /// </summary>
    internal static string NameOf(GroupId group) => $"Group{group}";

    /// <summary>The same name for a command that stores the record of one of these groups; otherwise null.</summary>
    internal static string? NameOf(ReadOnlyMemory<byte> command, IReadOnlyList<GroupId> groups)
    {
        if (groups.Count == 0 || command.Span[0] != (byte)EtcdCommandKind.PublishMember
            || !RequestParsers.TryParse(EtcdMember.Parser, command.Span[1..], out var record))
        {
            return null;
        }

        var group = new GroupId(record.ID & ~DemandBit);
        return groups.Contains(group) ? NameOf(group) : null;
    }
}
