using Sampan.Robustness.Tests.Regions;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Trials;

/// <summary>
/// Runs <c>sampan backup save</c> again and again. A backup may fail during a fault, but then it must leave the
/// previous file as it is.
/// </summary>
internal sealed class BackupSaver(MemberCluster cluster, BackupMarks marks)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private int _saved;

    /// <summary>The file of the last backup. It is not on a member's disk, which can hang.</summary>
    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"sampan-{Guid.NewGuid()}");

    /// <summary>The number of backups that were saved and checked.</summary>
    public int Saved => Volatile.Read(ref _saved);

    /// <summary>The output of the last command.</summary>
    public string Said { get; private set; } = string.Empty;

    /// <summary>Saves and checks backups until the token is canceled.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        byte[] previous = [];
        while (!end.IsCancellationRequested)
        {
            var number = marks.Number;
            (var code, Said) = await cluster.RunAsync("backup", "save", Path);
            var file = File.Exists(Path) ? await File.ReadAllBytesAsync(Path, CancellationToken.None) : [];
            if (code == 0)
            {
                BackupMarks.Check(previous = file, number);
                Interlocked.Increment(ref _saved);
            }

            Assert.True(code is 0 or 1 && file.AsSpan().SequenceEqual(previous), $"exit code {code}: {Said}");
            await Task.Delay(_interval, MemberCluster.Time, CancellationToken.None);
        }
    }
}
