using System.Security.Cryptography;
using System.Threading.RateLimiting;
using Sampan.Earlier;
using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>Decides on the requests of one partition at one moment, from what an instance knows.</summary>
internal sealed class PermitPlan
{
    private const int NameLengthMax = 64;

    // No watch reports a reset in the key-value store, so a record from there decides only for so long.
    private const long TrustMilliseconds = 1000;

    private readonly CountTable _table;
    private readonly CountRule _rule;
    private readonly string _partition;
    private readonly long _now;
    private readonly OverflowMarker? _marker;
    private readonly PermitHome _home;
    private readonly string _key;
    private readonly long _revision;
    private readonly PermitRecord _record;
    private readonly bool _isCurrent;

    /// <summary>Collects the facts. The empty partition is the quota itself.</summary>
    public PermitPlan(CountTable table, CountRule rule, string partition, long now, IEnumerable<PermitRequest> waiting)
    {
        _table = table;
        _rule = rule;
        _partition = partition;
        _now = now;
        _marker = table.FindMarker(now);
        _key = table.Keys.Of(partition);
        (_revision, _record) = table.Find(_key);
        var isDenied = table.KeyValuesFailure?.IsDenied == true;
        _home = new PartitionFacts(IsWhole || _revision != 0, _marker is not null, table.IsFull(rule), isDenied).Home;
        _isCurrent = true;
        if (_home != PermitHome.EtcdKeys)
        {
            _key = _marker is null ? _key : table.Keys.Of(partition, _marker);
            (_revision, _record, var confirmedAt) = table.Recent.Find(_key);
            _isCurrent = _home == PermitHome.Instance || now - confirmedAt is >= 0 and <= TrustMilliseconds;
        }

        Free = rule.Permits - Without(waiting).CountAt(now) - (IsWhole ? table.Slots : 0);
    }

    /// <summary>The permits that are left in the known record; negative after the limit was lowered.</summary>
    public long Free { get; }

    private bool IsWhole => _partition.Length == 0;

    /// <summary>Returns the answer to a request, or null if it needs the cluster.</summary>
    public RateLimitLease? FindAnswer(int permits)
    {
        if (!_isCurrent)
        {
            return null;
        }

        var missing = Math.Max(permits, 1) - Free;
        if (missing <= 0)
        {
            return permits == 0 ? QuotaLease.Acquired : null;
        }

        // The ends of slots are not known here.
        var end = _record.FindEndOf(missing, _now);
        return QuotaLease.Rejected(end is { } known ? TimeSpan.FromMilliseconds(known - _now) : _rule.Lifetime);
    }

    /// <summary>Returns the next step for requests that have no answer.</summary>
    public PermitStep FindStep(List<PermitRequest> waiting)
    {
        // A write checks the revision, so it can start from an old record. Every other answer needs the present one.
        if (waiting.Exists(request => request.Permits == 0 || request.Permits > Free))
        {
            return new PermitStep.ReadKeyValue([.. waiting], _key);
        }

        var term = _rule.TermOf(_now, waiting.Max(request => request.WriteMilliseconds));
        if (_home != PermitHome.EtcdKeys && _marker is { } marker && marker.End < term.End)
        {
            var extended = marker with { End = term.End + _rule.Reserve };
            var extension = new EtcdTransaction().Put(_table.Keys.Overflow, extended.ToJson(), _table.MarkerRevision);
            return new PermitStep.ExtendMarker([.. waiting], extension);
        }

        var requests = new List<PermitRequest>();
        var count = 0L;
        foreach (var request in waiting.TakeWhile(one => count + one.Permits <= Free))
        {
            requests.Add(request);
            count += request.Permits;
        }

        var record = Without(requests).Add(count, term.End, _now) with
        {
            Partition = IsWhole ? null : PlainText.Line(_partition, NameLengthMax),
            Write = RandomNumberGenerator.GetHexString(16, lowercase: true),
        };
        PermitStep write = _home switch
        {
            PermitHome.KeyValues => new PermitStep.WriteKeyValue(requests, _key, record, _revision),
            PermitHome.Instance => new PermitStep.Remember(requests, _key, record),
            _ => new PermitStep.WriteEtcdKey(requests, _key, TransactionOf(record)),
        };
        return write with { Term = term };
    }

    // Permits that were stored too slowly still belong to their requests, and move to a later end.
    private PermitRecord Without(IEnumerable<PermitRequest> requests) => requests
        .Where(request => request.StoredEnd != 0)
        .Aggregate(_record, (record, request) => record.Remove(request.Permits, request.StoredEnd));

    private EtcdTransaction TransactionOf(PermitRecord record)
    {
        var stored = IsWhole ? record : record with { Place = record.Place ?? ReservedPlaces.None };
        var transaction = new EtcdTransaction().Put(_key, stored.ToJson(), _revision);

        // With a marker that this instance has not seen yet, the key-value store may already count the partition.
        var isNew = !IsWhole && _revision == 0;
        return isNew ? transaction.Require(_table.Keys.Overflow, _table.MarkerRevision) : transaction;
    }
}
