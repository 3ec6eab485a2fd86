using System.Security.Cryptography;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Queues;

/// <summary>Looks at the files of the queue. Clients only read from leaders, so they miss a wrong follower.</summary>
internal static class QueueFiles
{
    /// <summary>Returns the files with the messages of a member.</summary>
    public static string[] Of(MemberProcess member) =>
        Path.Combine(member.DataPath, "queue") is var folder && Directory.Exists(folder)
            ? Directory.GetFiles(folder, "*-*-*", SearchOption.AllDirectories)
            : [];

    /// <summary>Waits until the running members have three equal copies of each file, or one each if fewer.</summary>
    public static Task AreCopiedAsync(MemberCluster cluster) =>
        cluster.UntilAsync("each file of the queue has its equal copies", () =>
        {
            var members = cluster.Members.FindAll(member => member.IsRunning);
            try
            {
                var copies = members.SelectMany(Of)
                    .CountBy(path => (Path.GetFileName(path), Convert.ToHexString(SHA256.HashData(Read(path)))))
                    .Select(file => file.Value);
                return Task.FromResult(copies.Distinct().SequenceEqual([Math.Min(3, members.Count)]));
            }
            catch (IOException exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
            {
                // A member deletes a replica that has moved.
                return Task.FromResult(false);
            }
        });

    /// <summary>Checks that no member had to fetch a file again, which would hide a missing sync.</summary>
    /// <param name="cluster">The members.</param>
    /// <param name="hadPowerCuts">
    /// Whether members ran on after their disks had lost power. The periodic file check cannot read any file then.
    /// </param>
    public static void AssertNoDamage(MemberCluster cluster, bool hadPowerCuts = false)
    {
        var reports = cluster.Members.SelectMany(member => member.Said)
            .Where(line => line.Contains("/queue/", StringComparison.Ordinal)
                && (line.Contains("damaged", StringComparison.Ordinal)
                    || line.Contains("is missing", StringComparison.Ordinal))
                && !(hadPowerCuts && line.Contains("Input/output error", StringComparison.Ordinal)))
            .ToList();
        Assert.True(reports.Count == 0, string.Join('\n', reports));
    }

    private static byte[] Read(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }
}
