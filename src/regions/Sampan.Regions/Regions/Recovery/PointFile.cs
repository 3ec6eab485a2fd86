using Sampan.Base;
using Sampan.Io;

namespace Sampan.Regions.Recovery;

/// <summary>
/// Describes the recovery point for <c>sampan recover</c>, which does not open the database. A store keeps marks from
/// its start on if it has this file.
/// </summary>
/// <param name="Time">The time of the point; null if there is none.</param>
/// <param name="HasSteps">Whether a region, even a deleted one, has had a step of a write across regions.</param>
internal sealed record PointFile(DateTimeOffset? Time, bool HasSteps)
{
    private const string Name = "recovery-point";
    private const byte Format = 1;
    private const int SizeBytes = 10;

    /// <summary>Reads the file of a data directory; null if there is none. Another format counts as no point.</summary>
    public static PointFile? Read(IFileSystem files, string dataPath)
    {
        var path = PathIn(dataPath);
        if (!files.FileExists(path))
        {
            return null;
        }

        using var file = files.Open(path, FileOpenMode.Read);
        var bytes = new byte[SizeBytes];
        var reader = new ByteReader(bytes.AsMemory(0, file.Read(0, bytes)));
        var (format, ticks, hasSteps) = (reader.Byte(), reader.Int64(), reader.Flag());
        var hasTime = format == Format && reader.IsComplete && ticks > 0 && ticks <= DateTime.MaxValue.Ticks;
        return new PointFile(hasTime ? new DateTimeOffset(ticks, TimeSpan.Zero) : null, hasSteps);
    }

    /// <summary>Durably replaces the file of a data directory, or deletes it for null.</summary>
    public static void Write(IFileSystem files, string dataPath, PointFile? content)
    {
        var (path, next) = (PathIn(dataPath), $"{PathIn(dataPath)}.new");
        files.DeleteFile(content is null ? path : next);
        if (content is not null)
        {
            var writer = new ByteWriter(SizeBytes);
            writer.Byte(Format);
            writer.Int64(content.Time?.UtcTicks ?? 0);
            writer.Flag(content.HasSteps);
            using (var file = files.Open(next, FileOpenMode.CreateNew))
            {
                file.Write(0, writer.Written);
                file.Sync();
            }

            files.Rename(next, path);
        }

        files.SyncDirectory(Path.Combine(dataPath, RegionStore.Folder));
    }

    // It is set aside together with a damaged database.
    private static string PathIn(string dataPath) => Path.Combine(dataPath, RegionStore.Folder, Name);
}
