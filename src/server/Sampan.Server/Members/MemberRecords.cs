using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Members;

/// <summary>Copies the cluster's list of members to the file of <see cref="KnownMembers"/>, and to backups.</summary>
internal sealed class MemberRecords(MemberCore member, EtcdPart etcd)
{
    // What the file has: the members, and the signal of the next record.
    private (Member[] Members, Task Outdated) _written = ([], Task.CompletedTask);

    /// <summary>Declares the job.</summary>
    public StoreJob DeclareJob() => StoreJob.Every(MemberWatch.Interval, "record the members", WriteAsync) with
    {
        NextChange = () => etcd.Records.Next,
        IsOptional = true,
    };

    /// <summary>Returns the voters, as the setting <c>initial-cluster</c> lists them.</summary>
    public async Task<string> ListVotersAsync(CancellationToken cancellation)
    {
        var (present, named) = await ReadAsync(cancellation).ConfigureAwait(false);
        var voters = present.Where(
            one => member.Host.StatusOf(EtcdGroup.Id)?.Configuration.IsVoter(one.Replica) == true);
        return string.Join(',', named.IntersectBy(voters.Select(one => one.Store.Value), one => one.Id)
            .OrderBy(one => one.Name, StringComparer.Ordinal));
    }

    private async Task WriteAsync(CancellationToken stopping)
    {
        if (!_written.Outdated.IsCompleted && _written.Members.SequenceEqual(member.Cluster.Survey.Members))
        {
            return;
        }

        var outdated = etcd.Records.Next;
        var (present, members) = await ReadAsync(stopping).ConfigureAwait(false);
        await member.Host
            .RunBlockingAsync("members", () => KnownMembers.MaybeWrite(member.Files, member.Options.DataPath, members))
            .ConfigureAwait(false);
        _written = (present, outdated);
    }

    private async Task<(Member[] Present, ClusterMember[] Named)> ReadAsync(CancellationToken cancellation)
    {
        var records = (await etcd.ReadRecordsAsync(cancellation).ConfigureAwait(false)).Members;
        var present = member.Cluster.Survey.Members;
        ClusterMember[] named =
        [
            .. from id in present.Select(one => one.Store.Value).Order()
               let record = records.FirstOrDefault(one => one.ID == id && one.Name.Length > 0)
               let known = record?.PeerURLs is [var url, ..]
                   ? new ClusterMember { Id = id, Name = record.Name, PeerUrl = new Uri(url) }
                   : member.Options.Members.FirstOrDefault(one => one.Id == id)
               where known is not null
               select known,
        ];
        return (present, named);
    }
}
