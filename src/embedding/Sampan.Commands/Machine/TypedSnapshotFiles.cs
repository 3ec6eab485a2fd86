using System.Buffers;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Machine;

/// <summary>The files in the snapshot of a typed state.</summary>
internal static class TypedSnapshotFiles
{
    /// <summary>The JSON. Absent if the state cannot be saved.</summary>
    public const string State = "state.json";

    /// <summary>The sessions.</summary>
    public const string Sessions = "sessions";

    /// <summary>A <see cref="CommandHistory"/>. It is empty if the JSON restores the state exactly.</summary>
    public const string History = "history";

    /// <summary>The <see cref="SnapshotNotes"/>. Absent in a snapshot of version 0.2 or earlier.</summary>
    public const string Notes = "notes";

    // The serializer parses JSON of one part once, and JSON of several parts twice.
    private const int PartBytesMax = 1 << 30;

    /// <summary>The error for a snapshot without a state.</summary>
    public static InvalidDataException Missing => new($"The snapshot has no file {State}.");

    /// <summary>Reads the JSON; null if it is absent.</summary>
    public static ReadOnlySequence<byte>? ReadState(ISnapshotSource snapshot)
    {
        if (LengthOf(snapshot, State) is not { } length)
        {
            return null;
        }

        var image = new JsonImage();
        while (image.LengthBytes < length)
        {
            var part = image.GetSpan((int)Math.Min(length - image.LengthBytes, PartBytesMax));
            image.Advance(ReadPart(snapshot, State, image.LengthBytes, part));
        }

        return image.Bytes;
    }

    /// <summary>Reads a file; null if it is absent.</summary>
    public static byte[]? Read(ISnapshotSource snapshot, string name)
    {
        var bytes = LengthOf(snapshot, name) is { } length ? new byte[length] : null;
        for (var read = 0; read < bytes?.Length;)
        {
            read += ReadPart(snapshot, name, read, bytes.AsSpan(read));
        }

        return bytes;
    }

    private static long? LengthOf(ISnapshotSource snapshot, string name) => snapshot.Files
        .Where(file => string.Equals(file.Name, name, StringComparison.Ordinal))
        .Select(file => (long?)file.LengthBytes).FirstOrDefault();

    private static int ReadPart(ISnapshotSource snapshot, string name, long offsetBytes, Span<byte> into) =>
        snapshot.Read(name, offsetBytes, into) is > 0 and var read
            ? read
            : throw new InvalidDataException($"The snapshot's file {name} is truncated.");
}
