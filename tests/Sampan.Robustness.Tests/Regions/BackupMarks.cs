using System.Globalization;
using System.Text;
using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Regions;

/// <summary>
/// Writes a rising number to the first region, then to the last region, then to an etcd key. The three numbers in a
/// backup show whether it is from one point in time (I-100).
/// </summary>
internal sealed class BackupMarks(MemberCluster cluster, SampanClient client)
{
    private const int Digits = 9;

    private int _number;
    private ulong _revision;

    /// <summary>The last number that is acknowledged in all three places.</summary>
    public int Number => Volatile.Read(ref _number);

    /// <summary>Checks a backup that began when <see cref="Number"/> had this value.</summary>
    public static void Check(byte[] file, int numberAtStart)
    {
        var (first, last, etcd) = (Find(file, "first"), Find(file, "last"), Find(file, "etcd"));
        Assert.True(first >= last && last >= etcd && etcd >= first - 1, $"a backup has {first}, {last} and {etcd}");
        Assert.True(etcd >= numberAtStart, $"a backup has {etcd}, but began after {numberAtStart}");
    }

    /// <summary>Writes until the token is canceled.</summary>
    public async Task RunAsync(TimeSpan pause, CancellationToken end)
    {
        for (var (number, member) = (1, 0); !end.IsCancellationRequested; number++)
        {
            // A put without an answer can take effect after later ones, so each number has its own keys.
            var text = number.ToString($"D{Digits}", CultureInfo.InvariantCulture);
            await PutAsync($"a{text}", $"first={text}");
            await PutAsync($"z{text}", $"last={text}");
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"etcd={text}") };
            await cluster.UntilAsync("a mark in etcd's keys", async () => end.IsCancellationRequested
                || await cluster.CallAsync<PutRequest, PutResponse>(member++ % cluster.Members.Count, put) != null);
            Volatile.Write(ref _number, end.IsCancellationRequested ? Number : number);
            await Task.Delay(pause, MemberCluster.Time, CancellationToken.None);
        }

        Task PutAsync(string key, string value) => cluster.UntilAsync(
            "a mark in a region", async () => (_revision = await client.KeyValues().PutAsync(key, value)) > 0);
    }

    /// <summary>Replaces the disks of all members by a backup, and checks its marks.</summary>
    public async Task RestoreAsync(string path)
    {
        cluster.Members.ForEach(member => member.Kill());
        await Task.WhenAll(cluster.Members.Select(member => member.RestoreAsync(path, "backup")));
        cluster.Members.ForEach(member => member.Start());
        await cluster.ReadyAsync(0, 1, 2);

        using var next = new SampanClient(new SampanClientOptions
        {
            Addresses = [.. cluster.Members.Select(member => $"{member.Endpoint}")],
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        var file = await File.ReadAllBytesAsync(path);
        Assert.Equal(Find(file, "first"), await next.KeyValues().ScanAsync("a").CountAsync());
        Assert.Equal(Find(file, "last"), await next.KeyValues().ScanAsync("z").CountAsync());
        var last = Find(file, "last").ToString($"D{Digits}", CultureInfo.InvariantCulture);
        Assert.Equal($"last={last}", $"{(await next.KeyValues().GetAsync($"z{last}"))?.Value}");
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("e"), RangeEnd = ByteString.CopyFromUtf8("f") };
        Assert.Equal(Find(file, "etcd"), (await cluster.CallAsync<RangeRequest, RangeResponse>(0, range)).Count);
        Assert.True(await next.KeyValues().PutAsync("z", "new") > _revision);
    }

    // The file is not compressed, so this needs none of the code that reads it.
    private static int Find(ReadOnlySpan<byte> file, string name)
    {
        var (mark, highest) = (Encoding.ASCII.GetBytes($"{name}="), 0);
        while (file.IndexOf(mark) is >= 0 and var position)
        {
            file = file[(position + mark.Length)..];
            highest = Math.Max(highest, int.Parse(file[..Digits], CultureInfo.InvariantCulture));
        }

        return highest;
    }
}
