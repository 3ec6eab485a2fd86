using System.Globalization;
using System.Text;
using Sampan.Io;
using Sampan.Server.Options;

namespace Sampan.Server.Members;

/// <summary>
/// The file <c>members</c>: a copy of the member list, which a start can read before it connects to any member. After
/// the line with its format, each line has the ID, the peer URL and the escaped name of one member.
/// </summary>
internal static class KnownMembers
{
    private const string Header = "sampan members 1";
    private const int BytesMax = 64 << 10;

    /// <summary>Reads the file. One that is missing or unreadable has no members, and is replaced later.</summary>
    public static ClusterMember[] Read(IFileSystem files, string dataPath)
    {
        try
        {
            using var file = files.Open(PathIn(dataPath), FileOpenMode.Read);
            var bytes = new byte[Math.Min(file.LengthBytes, BytesMax)];
            return Encoding.UTF8.GetString(bytes, 0, file.Read(0, bytes)).Split('\n') is [Header, .. var lines, ""]
                ? [.. lines.Select(Parse).OfType<ClusterMember>().DistinctBy(member => member.Id)]
                : [];
        }
        catch (FileSystemException)
        {
            return [];
        }
    }

    /// <summary>Replaces the file if it has other members. Returns whether it did.</summary>
    public static bool MaybeWrite(IFileSystem files, string dataPath, IReadOnlyList<ClusterMember> members)
    {
        if (Read(files, dataPath).SequenceEqual(members))
        {
            return false;
        }

        var lines = members.Select(one => $"{one.Id:x} {ClusterMember.Text(one.PeerUrl)} {Escape(one.Name)}\n");
        var temporary = $"{PathIn(dataPath)}.tmp";
        files.DeleteFile(temporary);
        using (var file = files.Open(temporary, FileOpenMode.CreateNew))
        {
            file.Write(0, Encoding.UTF8.GetBytes($"{Header}\n{string.Concat(lines)}"));
            file.Sync();
        }

        files.Rename(temporary, PathIn(dataPath));
        files.SyncDirectory(Path.GetFullPath(dataPath));
        return true;

        static string Escape(string name) => Uri.EscapeDataString(name);
    }

    /// <summary>Returns the path of the file.</summary>
    public static string PathIn(string dataPath) => Path.GetFullPath(Path.Combine(dataPath, "members"));

    private static ClusterMember? Parse(string line) =>
        line.Split(' ') is [var hex, var address, var name]
        && ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id) && id != 0
        && Uri.TryCreate(address, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Port: > 0 }
            ? new ClusterMember { Id = id, PeerUrl = url, Name = Uri.UnescapeDataString(name) }
            : null;
}
