using System.Text;
using System.Text.Unicode;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Wire;

/// <summary>The encoding of the commands that a store knows.</summary>
internal static class CommandNamesCodec
{
    private const int RangeBytesMin = 8 + 8 + 4;
    private const int NameBytesMin = 4;

    /// <summary>Writes the commands.</summary>
    public static void Write(ByteWriter writer, IReadOnlyList<CommandNames> commands)
    {
        writer.UInt32((uint)commands.Count);
        foreach (var range in commands)
        {
            writer.UInt64(range.First.Value);
            writer.UInt64(range.Last.Value);
            writer.UInt32((uint)range.Names.Count);
            foreach (var name in range.Names)
            {
                writer.Bytes(Encoding.UTF8.GetBytes(name));
            }
        }
    }

    /// <summary>Reads the commands. The reader's state shows whether they are valid.</summary>
    public static CommandNames[] Read(ref ByteReader reader)
    {
        var commands = new CommandNames[Count(ref reader, RangeBytesMin)];
        for (var i = 0; i < commands.Length; i++)
        {
            var (first, last) = (new GroupId(reader.UInt64()), new GroupId(reader.UInt64()));
            var names = new string[Count(ref reader, NameBytesMin)];
            for (var name = 0; name < names.Length; name++)
            {
                names[name] = ReadName(ref reader);
            }

            commands[i] = new CommandNames(first, last, names);
        }

        return commands;
    }

    // Never more than the received bytes can contain.
    private static int Count(ref ByteReader reader, int bytesMin)
    {
        var count = reader.UInt32();
        if (count <= reader.Left / bytesMin)
        {
            return (int)count;
        }

        reader.Fail();
        return 0;
    }

    private static string ReadName(ref ByteReader reader)
    {
        // It is only compared with the names of this program, so it needs no WireText.
        var bytes = reader.Bytes().Span;
        if (!Utf8.IsValid(bytes))
        {
            reader.Fail();
        }

        return Encoding.UTF8.GetString(bytes);
    }
}
