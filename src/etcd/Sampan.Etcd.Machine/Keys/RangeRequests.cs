using Google.Protobuf;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Etcd.Machine.Keys;

/// <summary>Executes range requests on a store, a transaction or a view.</summary>
internal static class RangeRequests
{
    /// <summary>
    /// The maximum number of keys that a request may read. It decides whether a view is worth its cost.
    /// </summary>
    public static long Reach(RangeRequest request, IMvccReader reader, bool isPastEndless)
    {
        if (request.RangeEnd.IsEmpty || (request.CountOnly && (request.Revision <= 0 || !isPastEndless)))
        {
            return 1;
        }

        if (request.Revision > 0 && isPastEndless)
        {
            // The number of current keys does not limit the number of old versions that the read must skip.
            return long.MaxValue;
        }

        reader.Count(EtcdRanges.Of(request.Key, request.RangeEnd), revision: 0, out var count);
        return request.Limit > 0 && IsPage(request) ? Math.Min(count, request.Limit) : count;
    }

    /// <summary>Executes a range request.</summary>
    public static EtcdError Execute(RangeRequest request, IMvccReader reader, out RangeAnswer answer)
    {
        answer = new RangeAnswer { KeysOnly = request.KeysOnly };
        var range = EtcdRanges.Of(request.Key, request.RangeEnd);
        if (request.CountOnly)
        {
            var counted = reader.Count(range, request.Revision, out var total);
            answer.Count = total;
            return ErrorOf(counted);
        }

        // Reading one key more than the limit shows whether there are more keys. As in etcd, this key is also sorted.
        var limit = IsPage(request) && request.Limit is > 0 and < long.MaxValue ? request.Limit + 1 : 0;
        var versions = answer.Versions;
        var status = reader.Range(range, request.Revision, limit, versions, out var count);
        answer.Count = count;
        if (HasFilters(request))
        {
            versions.RemoveAll(version => !IsWanted(request, version));
        }

        if (!IsInKeyOrder(request))
        {
            Sort(request, versions);
        }

        if (request.Limit > 0 && versions.Count > request.Limit)
        {
            answer.More = true;
            versions.RemoveRange((int)request.Limit, versions.Count - (int)request.Limit);
        }

        return ErrorOf(status);
    }

    /// <summary>Converts a result to a response without a header, for an operation in a transaction.</summary>
    public static RangeResponse ToResponse(RangeAnswer answer)
    {
        var response = new RangeResponse { Count = answer.Count, More = answer.More };
        response.Kvs.Capacity = answer.Versions.Count;
        foreach (var version in answer.Versions)
        {
            response.Kvs.Add(ToKeyValue(version, withValue: !answer.KeysOnly));
        }

        return response;
    }

    /// <summary>Converts a version to etcd's message. The bytes are shared.</summary>
    public static KeyValue ToKeyValue(in KeyVersion version, bool withValue) => new()
    {
        Key = UnsafeByteOperations.UnsafeWrap(version.Key),
        Value = withValue ? UnsafeByteOperations.UnsafeWrap(version.Value) : ByteString.Empty,
        CreateRevision = version.CreateRevision,
        ModRevision = version.ModRevision,
        Version = version.Version,
        Lease = version.Lease,
    };

    /// <summary>Converts a status to an error.</summary>
    public static EtcdError ErrorOf(MvccStatus status) => status switch
    {
        MvccStatus.Compacted => EtcdError.Compacted,
        MvccStatus.FutureRevision => EtcdError.FutureRevision,
        _ => EtcdError.None,
    };

    // Whether the read can stop at the limit, because keys are returned in key order. If a request has a sort target
    // without a sort order, etcd sorts only the keys that it has read until then: the result is the first keys by name,
    // sorted by the target.
    private static bool IsPage(RangeRequest request) =>
        (request.SortOrder == RangeRequest.Types.SortOrder.None || IsInKeyOrder(request)) && !HasFilters(request);

    private static bool IsInKeyOrder(RangeRequest request) =>
        request.SortTarget == RangeRequest.Types.SortTarget.Key
        && request.SortOrder != RangeRequest.Types.SortOrder.Descend;

    private static bool HasFilters(RangeRequest request) =>
        request.MinModRevision != 0
        || request.MaxModRevision != 0
        || request.MinCreateRevision != 0
        || request.MaxCreateRevision != 0;

    private static bool IsWanted(RangeRequest request, in KeyVersion version) =>
        version.ModRevision >= request.MinModRevision
        && version.CreateRevision >= request.MinCreateRevision
        && (request.MaxModRevision == 0 || version.ModRevision <= request.MaxModRevision)
        && (request.MaxCreateRevision == 0 || version.CreateRevision <= request.MaxCreateRevision);

    // Keys with equal values stay in key order, for both sort orders.
    private static void Sort(RangeRequest request, List<KeyVersion> versions)
    {
        Comparison<KeyVersion> comparison = request.SortTarget switch
        {
            RangeRequest.Types.SortTarget.Version => static (x, y) => x.Version.CompareTo(y.Version),
            RangeRequest.Types.SortTarget.Create => static (x, y) => x.CreateRevision.CompareTo(y.CreateRevision),
            RangeRequest.Types.SortTarget.Mod => static (x, y) => x.ModRevision.CompareTo(y.ModRevision),
            RangeRequest.Types.SortTarget.Value => static (x, y) => x.Value.Span.SequenceCompareTo(y.Value.Span),
            _ => static (x, y) => x.Key.Span.SequenceCompareTo(y.Key.Span),
        };
        var sign = request.SortOrder == RangeRequest.Types.SortOrder.Descend ? -1 : 1;
        versions.Sort((x, y) => comparison(x, y) is var order && order != 0
            ? order * sign
            : x.Key.Span.SequenceCompareTo(y.Key.Span));
    }
}
