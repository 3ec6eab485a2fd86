using System.Security.Cryptography;
using System.Text;
using Sampan.Base;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>
/// The files of a checkpoint, as its snapshot lists them (docs/internals/disk-format.md). The token distinguishes
/// checkpoints at the same index, whose bytes can differ.
/// </summary>
internal sealed class CheckpointList(ulong token, IReadOnlyList<CheckpointFile> files)
{
    /// <summary>The file of a snapshot that has the list.</summary>
    public const string FileName = "checkpoint";

    /// <summary>The file of a backup that has the contents of all listed files.</summary>
    public const string ContentsName = "contents";

    /// <summary>No file of a checkpoint begins with this text.</summary>
    public const string ReservedPrefix = ".sampan";

    /// <summary>Describes the names that <see cref="IsName"/> accepts.</summary>
    public const string NameRule = "a name has up to 200 ASCII letters, digits, and characters of . - _ + = @ #";

    private const byte Format = 1;
    private const int NameLengthMax = 200;

    /// <summary>The token.</summary>
    public ulong Token => token;

    /// <summary>The files.</summary>
    public IReadOnlyList<CheckpointFile> Files => files;

    /// <summary>Whether a name is allowed. Names come from other stores and backups, so none can be a path.</summary>
    public static bool IsName(string name) => name.Length is > 0 and <= NameLengthMax
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || ".-_+=@#".Contains(letter, StringComparison.Ordinal))
        && !name.EndsWith('.') && !name.StartsWith(ReservedPrefix, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a snapshot is a backup, which contains the files.</summary>
    public static bool HasContents(ISnapshotSource snapshot) =>
        snapshot.Files.Any(file => string.Equals(file.Name, ContentsName, StringComparison.Ordinal));

    /// <summary>Reads the list of a snapshot; null if the snapshot has none.</summary>
    public static CheckpointList? Read(ISnapshotSource snapshot) =>
        TypedSnapshotFiles.Read(snapshot, FileName) is { } bytes ? Decode(bytes) : null;

    /// <summary>Decodes a list, or throws a <see cref="StorageDamagedException"/>.</summary>
    public static CheckpointList Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        if (reader.Byte() is not Format and var format)
        {
            throw new StorageDamagedException($"the list of a checkpoint has format {format}, and not {Format}");
        }

        var read = reader.UInt64();
        var listed = new List<CheckpointFile>();
        for (var left = reader.Count(); left > 0 && !reader.IsDamaged; left--)
        {
            var name = Encoding.Latin1.GetString(reader.Bytes().Span);
            listed.Add(new(name, reader.Natural(), reader.Flag(), reader.Raw(SHA256.HashSizeInBytes).ToArray()));
        }

        var names = listed.Select(file => file.Name).Where(IsName).Distinct(StringComparer.Ordinal);
        return reader.IsComplete && names.Count() == listed.Count
            ? new CheckpointList(read, listed)
            : throw new StorageDamagedException("the list of a checkpoint is damaged");
    }

    /// <summary>Encodes the list.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64(token);
        writer.Int32(files.Count);
        foreach (var file in files)
        {
            writer.Bytes(Encoding.Latin1.GetBytes(file.Name));
            writer.Int64(file.LengthBytes);
            writer.Flag(file.IsImmutable);
            writer.Raw(file.Hash);
        }

        return writer.Finish();
    }
}
