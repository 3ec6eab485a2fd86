using System.Collections.Immutable;
using Google.Protobuf;
using Sampan.Connections;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan;

/// <summary>
/// Changes of keys that happen together, or not at all if one of the keys was changed in the meantime. So the
/// transaction can be repeated after a lost answer.
/// </summary>
/// <remarks>
/// Each key is given with the <see cref="EtcdKeyValue.ModRevision"/> that the caller knows; 0 means that it does not
/// exist. Begin with a key whose value no other client writes, for example because it contains a name or a time: by
/// this value the client recognizes that an attempt without an answer took effect.
/// </remarks>
public sealed class EtcdTransaction
{
    private readonly List<ByteString> _keys = [];

    /// <summary>The request, which reads all keys if the comparison fails.</summary>
    internal TxnRequest Request { get; } = new();

    /// <summary>Writes a key. With a lease, the key is deleted when the lease ends.</summary>
    public EtcdTransaction Put(string key, string value, long revision, long lease = 0)
    {
        Request.Success.Add(new RequestOp
        {
            RequestPut = new PutRequest
            {
                Key = Compare(key, revision),
                Value = ByteString.CopyFromUtf8(value),
                Lease = lease,
            },
        });
        return this;
    }

    /// <summary>Deletes a key.</summary>
    public EtcdTransaction Delete(string key, long revision)
    {
        Request.Success.Add(new RequestOp
        {
            RequestDeleteRange = new DeleteRangeRequest { Key = Compare(key, revision) },
        });
        return this;
    }

    /// <summary>Requires that a key is unchanged, without changing it.</summary>
    public EtcdTransaction Require(string key, long revision)
    {
        Compare(key, revision);
        return this;
    }

    /// <summary>Requires that a range has no key.</summary>
    internal EtcdTransaction RequireNone(EtcdRange range)
    {
        Compare(range.Text, revision: 0);
        Request.Compare[^1].RangeEnd = range.End;
        return this;
    }

    /// <summary>Writes a key, whatever it has. Add a comparison that makes this safe.</summary>
    internal EtcdTransaction Put(string key, string value) => Overwrite(key, value, lease: 0);

    /// <summary>Writes a key with a lease, whatever it has. This needs no permission to read the key.</summary>
    internal EtcdTransaction Overwrite(string key, string value, long lease)
    {
        Request.Success.Add(new RequestOp
        {
            RequestPut = new PutRequest
            {
                Key = KeyNames.Encode(key),
                Value = ByteString.CopyFromUtf8(value),
                Lease = lease,
            },
        });
        return this;
    }

    /// <summary>Deletes all keys of a range, whatever they have. Add a comparison that makes this safe.</summary>
    internal EtcdTransaction Delete(EtcdRange range)
    {
        Request.Success.Add(new RequestOp
        {
            RequestDeleteRange = new DeleteRangeRequest { Key = range.Begin, RangeEnd = range.End },
        });
        return this;
    }

    /// <summary>Returns the keys of a transaction of puts as they were after it. Their creation is not known.</summary>
    internal EtcdKeys KeysAfter(EtcdTransactionResult result) => !result.IsApplied || result.IsOutcomeUnknown
        ? result.Found
        : new(result.Revision, Request.Success.Select(change => change.RequestPut)
            .Select(put => new EtcdKeyValue(
                new KeyValue { Key = put.Key, Value = put.Value, Lease = put.Lease, ModRevision = result.Revision }))
            .ToImmutableDictionary(key => key.Key, StringComparer.Ordinal));

    /// <summary>Whether an earlier attempt took effect, although this one found changed keys.</summary>
    internal bool HasTakenEffect(EtcdKeys found)
    {
        var puts = Request.Success.Select(change => change.RequestPut).OfType<PutRequest>().ToList();
        return puts.Count == 0
            ? Request.Success.All(change => found.Find(KeyNames.Decode(change.RequestDeleteRange.Key)) is null)
            : found.Find(KeyNames.Decode(puts[0].Key)) is { } first
                && first.Lease == puts[0].Lease && first.Value.Span.SequenceEqual(puts[0].Value.Span)
                && first.ModRevision > Request.Compare[_keys.IndexOf(puts[0].Key)].ModRevision;
    }

    private ByteString Compare(string key, long revision)
    {
        var name = KeyNames.Encode(key);
        if (_keys.Contains(name))
        {
            throw new ArgumentException($"\"{key}\" is already part of the transaction.", nameof(key));
        }

        _keys.Add(name);
        Request.Compare.Add(new Compare
        {
            Key = name,
            Target = Protocol.Etcd.Compare.Types.CompareTarget.Mod,
            Result = Protocol.Etcd.Compare.Types.CompareResult.Equal,
            ModRevision = revision,
        });
        Request.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = name } });
        return name;
    }
}
