using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests;

/// <summary>Conditions that must hold after any fault.</summary>
internal static class Checks
{
    /// <summary>Waits until this number of additional writes was acknowledged.</summary>
    public static Task MoreWritesAsync(MemberCluster cluster, Writers writers, int count)
    {
        var target = writers.Acknowledged.Count + count;
        return cluster.UntilAsync(
            $"{count} more writes", () => Task.FromResult(writers.Acknowledged.Count >= target));
    }

    /// <summary>
    /// Checks that all acknowledged writes exist and that all members have the same history. Returns the revision.
    /// </summary>
    public static async Task<long> AllAsync(MemberCluster cluster, Writers writers)
    {
        var revision = await WritesAsync(cluster, writers, member: 0);
        await HashesAsync(cluster, revision);
        return revision;
    }

    /// <summary>
    /// Checks that a member returns every acknowledged write with its revision and value, that the revisions have no
    /// gap, and that the answers to all writers are linearizable.
    /// </summary>
    public static async Task<long> WritesAsync(MemberCluster cluster, Writers writers, int member)
    {
        var found = new Dictionary<string, (long Revision, string Value)>(StringComparer.Ordinal);
        var from = ByteString.CopyFromUtf8("w");
        var revision = 0L;
        for (var more = true; more;)
        {
            var page = await cluster.CallAsync<RangeRequest, RangeResponse>(member, new RangeRequest
            {
                Key = from,
                RangeEnd = ByteString.CopyFromUtf8("x"),
                Limit = 2_000,
                Revision = revision,
            });
            revision = revision == 0 ? page.Header.Revision : revision;
            foreach (var kv in page.Kvs)
            {
                found.Add(kv.Key.ToStringUtf8(), (kv.ModRevision, kv.Value.ToStringUtf8()));
            }

            more = page.More;
            from = more ? ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]) : from;
        }

        foreach (var (key, acknowledged) in writers.Acknowledged)
        {
            Assert.True(found.TryGetValue(key, out var kept), $"{key}, acknowledged at {acknowledged}, is lost");
            Assert.Equal(acknowledged, kept.Revision);
            Assert.Equal(Writers.ValueOf(key), kept.Value);
        }

        if (!writers.SharesCluster && !writers.IsRecovered)
        {
            await RevisionsAsync(cluster, writers, member, revision, [.. found.Values.Select(kept => kept.Revision)]);
        }

        writers.CheckHistory();
        return revision;
    }

    // Every put created its own revision. The leader creates others if a member is away for a minute: an alarm.
    private static async Task RevisionsAsync(
        MemberCluster cluster, Writers writers, int member, long revision, long[] ofPuts)
    {
        long[] all = [.. Enumerable.Range(2, (int)revision - 1).Select(each => (long)each)];
        foreach (var other in all.Except(ofPuts).Except(writers.RevisionsOfServer).ToArray())
        {
            var before = await ReadOwnKeysAsync(cluster, member, other - 1);
            Assert.False(
                before.Kvs.SequenceEqual((await ReadOwnKeysAsync(cluster, member, other)).Kvs),
                $"revision {other} belongs to no put and to no key of the server");
            writers.RevisionsOfServer.Add(other);
        }

        Assert.Equal(all, ofPuts.Concat(writers.RevisionsOfServer).Order());
    }

    /// <summary>Checks that all members have the same history up to a revision.</summary>
    public static async Task HashesAsync(MemberCluster cluster, long revision)
    {
        var hashes = new List<uint>();
        for (var member = 0; member < cluster.Members.Count; member++)
        {
            var of = member;
            await cluster.UntilAsync(
                $"m{member} is at revision {revision}",
                async () => (await cluster.StatusAsync(of)).Header.Revision >= revision);
            hashes.Add((await cluster.HashAsync(member, revision)).Hash);
        }

        Assert.Single(hashes.Distinct());
    }

    private static Task<RangeResponse> ReadOwnKeysAsync(MemberCluster cluster, int member, long revision) =>
        cluster.CallAsync<RangeRequest, RangeResponse>(member, new RangeRequest
        {
            Key = ByteString.CopyFromUtf8("/sampan/"),
            RangeEnd = ByteString.CopyFromUtf8("/sampan0"),
            Revision = revision,
        });
}
