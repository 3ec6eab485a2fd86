using Sampan.Base;
using Sampan.Health;
using Sampan.Model;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>The answer of a member to <see cref="Question.Report"/>. A later release may append fields.</summary>
internal sealed class MemberReport
{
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

    /// <summary>The other members to which this member is connected.</summary>
    public ulong[] Peers { get; init; } = [];

    /// <summary>Reads an answer; returns null if it is malformed.</summary>
    public static MemberReport? Decode(byte[] answer)
    {
        var reader = new ByteReader(answer);
        var report = new MemberReport
        {
            Version = reader.Text(),
            Disk = (DiskState)reader.Byte(),
            Leaving = ReadStores(ref reader),
            Problems = ReadList<Problem>(ref reader, (ref item) => new(
                Code: item.Text(), (Severity)item.Byte(), Subject: item.Text(), Text: item.Text(),
                    Advice: item.Text())),
            Replicas = ReadList(ref reader, ReadReplica),
            Copies = ReadList<KeyCopy>(ref reader, (ref item) => new(new(item.UInt64()), item.UInt64(), item.Flag())),
            Peers = ReadStores(ref reader),
        };
        return reader.IsDamaged ? null : report;
    }

    /// <summary>Returns the answer.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Text(Version);
        writer.Byte((byte)Disk);
        WriteList(writer, Leaving, writer.UInt64);
        WriteList(writer, Problems, problem =>
        {
            writer.Text(problem.Code);
            writer.Byte((byte)problem.Severity);
            Array.ForEach([problem.Subject, problem.Text, problem.Advice], writer.Text);
        });
        WriteList(writer, Replicas, replica =>
        {
            writer.UInt64(replica.Group.Value, replica.Generation, replica.CommitIndex, replica.AppliedIndex);
            writer.Flag(replica.HasLeader);
            writer.Flag(replica.IsCommitting);
            WriteList(writer, replica.Voters, writer.UInt64);
            WriteList(writer, replica.OutgoingVoters, writer.UInt64);
        });
        WriteList(writer, Copies, copy =>
        {
            writer.UInt64(copy.Group.Value, copy.LastIndex);
            writer.Flag(copy.MayBeDamaged);
        });
        WriteList(writer, Peers, writer.UInt64);
        return writer.Finish();
    }

    private static ReplicaReport ReadReplica(ref ByteReader reader) => new()
    {
        Group = new GroupId(reader.UInt64()),
        Generation = reader.UInt64(),
        CommitIndex = reader.UInt64(),
        AppliedIndex = reader.UInt64(),
        HasLeader = reader.Flag(),
        IsCommitting = reader.Flag(),
        Voters = ReadStores(ref reader),
        OutgoingVoters = ReadStores(ref reader),
    };

    private static ulong[] ReadStores(ref ByteReader reader) => ReadList(ref reader, (ref item) => item.UInt64());

    private static void WriteList<T>(ByteWriter writer, T[] items, Action<T> write)
    {
        writer.ShortCount(items.Length);
        Array.ForEach(items, write);
    }

    private static T[] ReadList<T>(ref ByteReader reader, ReadItem<T> read)
    {
        var items = new T[reader.ShortCount()];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = read(ref reader);
        }

        return items;
    }

    private delegate T ReadItem<out T>(ref ByteReader reader);
}
