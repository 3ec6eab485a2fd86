using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Model;
using Sampan.Storage.Identity;

namespace Sampan.Storage.Recovery;

/// <summary>The description of a survivor, which an operator copies to the other survivors.</summary>
internal static class SurvivorText
{
    /// <summary>The first line, with the number of the format.</summary>
    public const string Header = "sampan survivor 1";

    /// <summary>Returns the description.</summary>
    public static string Encode(Survivor survivor)
    {
        var writer = new ByteWriter();
        Write(survivor, writer);
        writer.UInt32(Crc32C.Of(writer.Written));
        return $"{Header}\n{Convert.ToBase64String(writer.Written)}";
    }

    /// <summary>Returns null if the text is not an intact description of this format.</summary>
    public static Survivor? TryDecode(string text)
    {
        if (text.Split('\n', 2, StringSplitOptions.TrimEntries) is not [Header, var body] || !Base64.IsValid(body))
        {
            return null;
        }

        var bytes = Convert.FromBase64String(body);
        var isIntact = bytes.Length > sizeof(uint)
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^4..)) == Crc32C.Of(bytes.AsSpan(..^4));
        return isIntact ? TryRead(new ByteReader(bytes.AsMemory(..^4))) : null;
    }

    /// <summary>Returns what identifies a recovery from these survivors, in whichever order they are given.</summary>
    public static Incarnation HashOf(IEnumerable<Survivor> survivors)
    {
        var writer = new ByteWriter();
        foreach (var survivor in survivors.OrderBy(one => one.Identity.Store))
        {
            Write(survivor, writer);
        }

        var hash = ByteReader.OfSpan(SHA256.HashData(writer.Written));
        return new Incarnation(hash.UInt64(), hash.UInt64());
    }

    private static void Write(Survivor survivor, ByteWriter writer)
    {
        var (identity, by) = (survivor.Identity, survivor.RecoveredBy);
        writer.UInt64(identity.ClusterId, identity.Store.Value, identity.Incarnation.High, identity.Incarnation.Low);
        writer.UInt64(survivor.Generation, by.High, by.Low);
        foreach (var one in survivor.Replicas)
        {
            writer.UInt64(one.Group.Value, one.Self.Replica.Value, one.Last.Term, one.Last.Index, one.Term);
            writer.Flag(one.IsUsable);
            writer.Bytes(ConfigurationCodec.Encode(one.Members));
        }
    }

    private static Survivor? TryRead(ByteReader reader)
    {
        var identity = new StoreIdentity
        {
            ClusterId = reader.UInt64(),
            Store = new StoreId(reader.UInt64()),
            Incarnation = new Incarnation(reader.UInt64(), reader.UInt64()),
        };
        var generation = reader.UInt64();
        var by = new Incarnation(reader.UInt64(), reader.UInt64());
        var replicas = new List<SurvivingReplica>();
        while (reader.HasMore && !reader.IsDamaged)
        {
            var group = new GroupId(reader.UInt64());
            var replica = new ReplicaId(reader.UInt64());
            var last = new LogId(reader.UInt64(), reader.UInt64());
            var term = reader.UInt64();
            var isUsable = reader.Flag();
            if (!ConfigurationCodec.TryDecode(reader.Bytes().Span, out var members))
            {
                return null;
            }

            replicas.Add(new SurvivingReplica
            {
                Group = group,
                Self = new Member(replica, identity.Store, identity.Incarnation, Member.DefaultPriority),
                Last = last,
                Term = term,
                IsUsable = isUsable,
                Members = members,
            });
        }

        return reader.IsComplete ? new Survivor(identity, generation, by, replicas) : null;
    }
}
