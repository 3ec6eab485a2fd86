using Sampan.Base;
using Sampan.Model;

namespace Sampan.Transport.Wire;

/// <summary>The fields of peer messages that consist of two numbers.</summary>
internal static class ModelFields
{
    /// <summary>Reads a term and an index.</summary>
    public static LogId LogId(this ref ByteReader reader) => new(reader.UInt64(), reader.UInt64());

    /// <summary>Writes a term and an index.</summary>
    public static void LogId(this ByteWriter writer, LogId value) => writer.UInt64(value.Term, value.Index);

    /// <summary>Reads an incarnation.</summary>
    public static Incarnation Incarnation(this ref ByteReader reader) => new(reader.UInt64(), reader.UInt64());

    /// <summary>Writes an incarnation.</summary>
    public static void Incarnation(this ByteWriter writer, Incarnation value) => writer.UInt64(value.High, value.Low);
}
