using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Sampan.Base;

namespace Sampan.Model;

/// <summary>
/// The encoding of a configuration in a log entry, a snapshot or a bootstrap marker. Little-endian: format (1), flags
/// (1: 1 = ends the joint state automatically), recovery generation (8), then:
/// <para>
/// Format 1: five lists, each with a count (4) and its items: voters, outgoing voters, learners, next learners (8
/// each), members (8 replica, 8 store, 16 incarnation, 4 priority).
/// </para>
/// <para>
/// Format 2: the highest replica ID (8) and a list of members: count (4), then for each 8 replica, 8 store, 16
/// incarnation, 4 priority, 1 roles (1 voter, 2 outgoing voter, 4 learner, 8 next learner), 1 length of the address,
/// address in UTF-8. It is written only if format 1 cannot express the configuration, so that configurations without
/// addresses and removed replicas keep their bytes.
/// </para>
/// </summary>
internal static class ConfigurationCodec
{
    /// <summary>
    /// The maximum size: in format 1 that of <see cref="Configuration.MembersMax"/> members, each of which is in at
    /// most two lists of IDs (a voter of both halves, or an outgoing voter that becomes a learner). Format 2 needs less
    /// for the roles, so that there is space for addresses, and has the same limit. The log reserves this size for each
    /// group, so a higher one would reduce the number of groups.
    /// </summary>
    public const int BytesMax =
        HeaderBytes + (5 * 4) + (Configuration.MembersMax * ((2 * 8) + ConfigurationLists.MemberBytes));

    /// <summary>The format without addresses.</summary>
    public const byte ListsFormat = 1;

    /// <summary>The format with addresses.</summary>
    public const byte RolesFormat = 2;

    private const int HeaderBytes = 10;

    /// <summary>The format in which the configuration is encoded: the lowest one that can express it.</summary>
    public static byte FormatOf(Configuration configuration) =>
        NeedsRoles(configuration) ? RolesFormat : ListsFormat;

    /// <summary>
    /// Whether the configuration has at most the maximum number of members, and is not too large because of their
    /// addresses. Only such a configuration can be encoded.
    /// </summary>
    public static bool Fits(Configuration configuration) =>
        configuration.Members.Length <= Configuration.MembersMax && SizeOf(configuration) <= BytesMax;

    /// <summary>Encodes a configuration into a new array. It must fit (<see cref="Fits"/>).</summary>
    public static byte[] Encode(Configuration configuration)
    {
        Invariant.Holds(
            configuration.Members.Length <= Configuration.MembersMax,
            (ulong)configuration.Members.Length,
            Configuration.MembersMax);
        var bytes = new byte[SizeOf(configuration)];
        Invariant.Holds(bytes.Length <= BytesMax, (ulong)bytes.Length, BytesMax);
        var needsRoles = NeedsRoles(configuration);
        bytes[0] = FormatOf(configuration);
        bytes[1] = configuration.AutoLeave ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(2), configuration.RecoveryGeneration);
        if (needsRoles)
        {
            ConfigurationRoles.Write(bytes.AsSpan(HeaderBytes), configuration);
        }
        else
        {
            ConfigurationLists.Write(bytes.AsSpan(HeaderBytes), configuration);
        }

        return bytes;
    }

    /// <summary>
    /// Decodes all of <paramref name="bytes"/>. Returns false for everything that <see cref="Encode"/> would not write,
    /// and for more than <see cref="Configuration.MembersMax"/> members. Never allocates more than the size of the
    /// input justifies.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Configuration? configuration)
    {
        configuration = null;
        if (bytes.Length is < HeaderBytes or > BytesMax || bytes[0] is not (ListsFormat or RolesFormat) || bytes[1] > 1)
        {
            return false;
        }

        var hasRoles = bytes[0] == RolesFormat;
        var highest = ReplicaId.None;
        var body = bytes[HeaderBytes..];
        var parts = hasRoles ? ConfigurationRoles.Read(body, out highest) : ConfigurationLists.Read(body);
        if (parts is null || !parts.IsSound(autoLeave: bytes[1] == 1))
        {
            return false;
        }

        var generation = BinaryPrimitives.ReadUInt64LittleEndian(bytes[2..]);
        var decoded = new Configuration(
            bytes[1] == 1,
            generation,
            (parts.Voters, parts.Outgoing, parts.Learners, parts.LearnersNext),
            parts.Members)
        {
            HighestReplica = highest,
        };
        // Each configuration has one encoding, and a stored value below a member's would not come back.
        if (hasRoles && (!NeedsRoles(decoded) || decoded.HighestReplica != highest))
        {
            return false;
        }

        configuration = decoded;
        return true;
    }

    private static int SizeOf(Configuration configuration) => HeaderBytes + (NeedsRoles(configuration)
        ? ConfigurationRoles.SizeOf(configuration)
        : ConfigurationLists.SizeOf(configuration));

    private static bool NeedsRoles(Configuration configuration)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Address is not null)
            {
                return true;
            }
        }

        return configuration.HighestReplica != configuration.HighestMember;
    }
}
