using Sampan.Health;
using Sampan.Model;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>The answer of a member to <see cref="Question.Report"/>. A later release may append fields.</summary>
internal sealed class MemberReport
{
    /// <summary>Stands for a member whose release sends no report.</summary>
    public static readonly MemberReport OfEarlierRelease = new() { Version = "an earlier release", Replicas = [] };

    /// <summary>The version of Sampan.</summary>
    public string Version { get; init; } = ProductVersion.Text;

    /// <summary>The state of the disk.</summary>
    public DiskState Disk { get; init; }

    /// <summary>The members whose removal has been announced to this member.</summary>
    public ulong[] Leaving { get; init; } = [];

    /// <summary>The problems that only this member can find.</summary>
    public Problem[] Problems { get; init; } = [];

    /// <summary>The replicas that run.</summary>
    public required ReplicaReport[] Replicas { get; init; }

    /// <summary>The replicas of keys that are not well.</summary>
    public KeyCopy[] Copies { get; init; } = [];

    /// <summary>Reads an answer; returns null if it is malformed.</summary>
    public static MemberReport? Decode(byte[] answer) =>
        answer.Length == 0 ? OfEarlierRelease : StoreQuestions.Decode(answer, Read);

    /// <summary>Returns the answer.</summary>
    public byte[] Encode() => StoreQuestions.Encode(writer =>
    {
        writer.Write(Version);
        writer.Write((byte)Disk);
        WriteList(writer, Leaving, writer.Write);
        WriteList(writer, Problems, problem =>
        {
            writer.Write(problem.Code);
            writer.Write((byte)problem.Severity);
            writer.Write(problem.Subject);
            writer.Write(problem.Text);
            writer.Write(problem.Advice);
        });
        WriteList(writer, Replicas, replica =>
        {
            writer.Write(replica.Group.Value);
            writer.Write(replica.Generation);
            writer.Write(replica.CommitIndex);
            writer.Write(replica.AppliedIndex);
            writer.Write(replica.HasLeader);
            writer.Write(replica.IsCommitting);
            WriteList(writer, replica.Voters, writer.Write);
            WriteList(writer, replica.OutgoingVoters, writer.Write);
        });
        WriteList(writer, Copies, copy =>
        {
            writer.Write(copy.Group.Value);
            writer.Write(copy.LastIndex);
            writer.Write(copy.MayBeDamaged);
        });
    });

    private static MemberReport Read(BinaryReader reader) => new()
    {
        Version = reader.ReadString(),
        Disk = (DiskState)reader.ReadByte(),
        Leaving = ReadList(reader, reader.ReadUInt64),
        Problems = ReadList(reader, () => new Problem(
            Code: reader.ReadString(),
            Severity: (Severity)reader.ReadByte(),
            Subject: reader.ReadString(),
            Text: reader.ReadString(),
            Advice: reader.ReadString())),
        Replicas = ReadList(reader, () => new ReplicaReport
        {
            Group = new GroupId(reader.ReadUInt64()),
            Generation = reader.ReadUInt64(),
            CommitIndex = reader.ReadUInt64(),
            AppliedIndex = reader.ReadUInt64(),
            HasLeader = reader.ReadBoolean(),
            IsCommitting = reader.ReadBoolean(),
            Voters = ReadList(reader, reader.ReadUInt64),
            OutgoingVoters = ReadList(reader, reader.ReadUInt64),
        }),
        Copies = reader.BaseStream.Position == reader.BaseStream.Length
            ? []
            : ReadList(reader, () => new KeyCopy(new(reader.ReadUInt64()), reader.ReadUInt64(), reader.ReadBoolean())),
    };

    private static void WriteList<T>(BinaryWriter writer, T[] items, Action<T> write)
    {
        writer.Write7BitEncodedInt(items.Length);
        Array.ForEach(items, write);
    }

    // The list grows as it is read, so a wrong count allocates nothing.
    private static T[] ReadList<T>(BinaryReader reader, Func<T> read)
    {
        var items = new List<T>();
        for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
        {
            items.Add(read());
        }

        return [.. items];
    }
}
