using Google.Protobuf;
using Sampan.Lives.Tests.Members;
using Sampan.Protocol.Etcd;

namespace Sampan.Lives.Tests.Loads;

/// <summary>Puts etcd keys. Their revisions rise, also after a restore or a recovery.</summary>
internal sealed class EtcdKeys : Load
{
    private long _revision;

    public static Task<PutResponse> PutAsync(Clients member, string key, byte[] value) =>
        member.EtcdAsync<PutResponse>(new PutRequest { Key = KeyOf(key), Value = ByteString.CopyFrom(value) });

    public static ByteString KeyOf(string key) => ByteString.CopyFromUtf8(key);

    protected override async Task<long> WriteAsync(Clients member, int number)
    {
        var before = _revision;
        var revision = (await PutAsync(member, $"k/{number}", BitConverter.GetBytes(number))).Header.Revision;
        Assert.True(revision > before, $"{member.Core.Options.Name} has put revision {revision} after {before}.");
        _revision = Math.Max(_revision, revision);
        return revision;
    }

    protected override async Task<Dictionary<int, long>> ReadAsync(Clients member)
    {
        var all = await member.EtcdAsync<RangeResponse>(new RangeRequest { Key = KeyOf("k/"), RangeEnd = KeyOf("k0") });
        return all.Kvs.ToDictionary(pair => BitConverter.ToInt32(pair.Value.Span), pair => pair.ModRevision);
    }
}
