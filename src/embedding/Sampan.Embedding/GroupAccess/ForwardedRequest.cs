using Sampan.Base;
using Sampan.Health;
using Sampan.Model;

namespace Sampan.GroupAccess;

/// <summary>The fields of <see cref="Question.Request"/>.</summary>
internal sealed class ForwardedRequest(GroupId group, ForwardedKind kind, ReadOnlyMemory<byte>[] items, ulong? term)
{
    /// <summary>The group.</summary>
    public GroupId Group => group;

    /// <summary>What is asked.</summary>
    public ForwardedKind Kind => kind;

    /// <summary>The commands, or the query.</summary>
    public ReadOnlyMemory<byte>[] Items => items;

    /// <summary>The only term in which the commands may be appended; null for any.</summary>
    public ulong? Term => term;

    /// <summary>Whether the request can change the state.</summary>
    public bool IsCommand => kind is ForwardedKind.Run or ForwardedKind.Command;

    /// <summary>Reads a request; null if it is damaged.</summary>
    public static ForwardedRequest? TryRead(ByteReader reader)
    {
        var group = new GroupId(reader.UInt64());
        var kind = (ForwardedKind)reader.Byte((byte)ForwardedKind.LocalQuery);
        var term = reader.UInt64();
        var items = reader.List();
        return reader.IsDamaged || items.Length == 0 ? null : new(group, kind, items, term == 0 ? null : term);
    }

    /// <summary>Encodes the whole question.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)Question.Request);
        writer.UInt64(group.Value);
        writer.Byte((byte)kind);
        writer.UInt64(term ?? 0);
        writer.List(items);
        return writer.Finish();
    }
}
