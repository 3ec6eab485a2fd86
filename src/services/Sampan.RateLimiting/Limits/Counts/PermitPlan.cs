using System.Security.Cryptography;
using System.Threading.RateLimiting;
using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>Decides on the requests of one partition at one moment, from what an instance knows.</summary>
internal sealed class PermitPlan
{
    private const int NameLengthMax = 64;

    private readonly CountTable _table;
    private readonly QuotaKeys _keys;
    private readonly CountRule _rule;
    private readonly string _partition;
    private readonly string _key;
    private readonly long _now;
    private readonly long _revision;
    private readonly PermitRecord _record;

    /// <summary>Collects the facts. The empty partition is the quota itself.</summary>
    public PermitPlan(CountTable table, QuotaKeys keys, CountRule rule, string partition, long now)
    {
        _table = table;
        _keys = keys;
        _rule = rule;
        _partition = partition;
        _key = keys.Of(partition);
        _now = now;
        (_revision, _record) = table.Find(_key);
        var isWhole = partition.Length == 0;
        Free = rule.Permits - _record.CountAt(now) - (isWhole ? table.Slots : 0);
        NeedsPlace = !isWhole && _record.Place is null;
    }

    /// <summary>The permits that are left; negative after the limit was lowered.</summary>
    public long Free { get; }

    /// <summary>Whether the partition is new, and the quota has no room for it.</summary>
    public bool IsCrowdedOut => NeedsPlace && _table.Places >= _rule.Partitions;

    private bool NeedsPlace { get; }

    /// <summary>Returns the rejection of a request, or null if its permits are left.</summary>
    public RateLimitLease? FindRejection(int permits)
    {
        var missing = Math.Max(permits, 1) - Free;
        if (missing <= 0 && !IsCrowdedOut)
        {
            return null;
        }

        // The ends of other partitions and of slots are not known here.
        var end = _record.FindEndOf(missing, _now);
        return QuotaLease.Rejected(end is { } known ? TimeSpan.FromMilliseconds(known - _now) : _rule.Lifetime);
    }

    /// <summary>Returns the write for the first requests that fit together. Each must fit alone.</summary>
    public PermitWrite Write(IEnumerable<PermitRequest> waiting)
    {
        var requests = new List<PermitRequest>();
        var count = 0;
        foreach (var request in waiting.TakeWhile(one => count == 0 || (long)count + one.Permits <= Free))
        {
            requests.Add(request);
            count += request.Permits;
        }

        var place = NeedsPlace ? _table.FindPlace(_rule.Partitions) : _record.Place;
        var record = _record.Add(count, _rule.EndOf(_now), _now) with
        {
            Partition = _partition.Length == 0 ? null : PlainText.Line(_partition, NameLengthMax),
            Place = place,
            Write = RandomNumberGenerator.GetHexString(16, lowercase: true),
        };
        List<PermitWrite.Put> puts = [new(_key, record.ToJson(), _revision)];
        if (NeedsPlace && place is { } number)
        {
            puts.Add(new(QuotaKeys.Numbered(_keys.Places, number), string.Empty, Revision: 0));
        }

        return new PermitWrite(requests, puts);
    }
}
