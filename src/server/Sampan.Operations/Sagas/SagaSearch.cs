using Sampan.Protocol.Etcd;
using Sampan.Records;

namespace Sampan.Operations.Sagas;

/// <summary>
/// Finds the newest sagas that meet all given conditions. An open saga counts from its start, and a finished one from
/// its end. Both are the revision that created its key, so a revision is the position of a search.
/// </summary>
internal sealed class SagaSearch(ClusterAccess cluster, IReadOnlyList<string> names)
{
    /// <summary>The states that a search can select.</summary>
    public static readonly string[] States = ["open", "failing", "running", "waiting", "undoing", .. FinalStates];

    // More than one transaction can create, so that a read always contains a whole revision.
    private const int FirstKeys = 200;

    private const int KeysMax = 8_000;

    // The caller continues a longer search.
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>One of <see cref="States"/>.</summary>
    public string? State { get; init; }

    /// <summary>The name of the tenant.</summary>
    public string? Tenant { get; init; }

    /// <summary>The beginning of the ID.</summary>
    public string? Id { get; init; }

    private static string[] FinalStates => ["succeeded", "undone"];

    /// <summary>Returns about this many sagas, and the position of the next page; 0 if there is none.</summary>
    /// <param name="position">The newest revision to search; 0 for the present.</param>
    /// <param name="count">The size of a page. The sagas of one revision stay together.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<(List<StoredSaga> Found, long Next)> FindAsync(
        long position, int count, CancellationToken cancellation)
    {
        var begun = cluster.Time.GetTimestamp();
        var found = new List<StoredSaga>();
        var limit = FirstKeys;
        do
        {
            (var candidates, position) = await ReadAsync(position, limit, cancellation);
            foreach (var revision in candidates.GroupBy(one => one.Revision).OrderByDescending(same => same.Key))
            {
                if (found.Count >= count)
                {
                    return (found, revision.Key);
                }

                found.AddRange(revision.Select(one => one.Parse()).Where(IsSelected));
            }

            limit = Math.Max(FirstKeys, KeysMax / Math.Max(1, names.Count));
        }
        while (position > 0 && found.Count < count && cluster.Time.GetElapsedTime(begun) < _timeLimit);

        return (found, position);
    }

    private bool IsSelected(StoredSaga saga) => (State is null || saga.IsIn(State))
        && (Tenant is null || string.Equals(saga.Tenant, Tenant, StringComparison.Ordinal));

    // Returns all keys from the position back to some revision, and the position that follows.
    private async Task<(IEnumerable<Candidate> Keys, long Next)> ReadAsync(
        long position, int limit, CancellationToken cancellation)
    {
        var newest = new RangeRequest
        {
            MaxCreateRevision = position,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = limit,
        };
        var all = new List<Candidate>();
        var next = 0L;
        foreach (var (prefix, parse) in ListRanges())
        {
            // All ranges are read at one revision, so that a saga that ends meanwhile is found once.
            (var keys, _, var revision) = await cluster.Connection.SelectAsync(prefix + Id, newest, cancellation);
            newest.Revision = newest.Revision == 0 ? revision : newest.Revision;
            all.AddRange(keys.Select(key => new Candidate(key.CreateRevision, () => parse(key))));
            if (keys.Count == limit)
            {
                // The oldest revision can have further keys, so the next read repeats it.
                next = Math.Max(next, Math.Min(keys[^1].CreateRevision, keys[0].CreateRevision - 1));
            }
        }

        return (all.Where(one => one.Revision > next), next);
    }

    private IEnumerable<(string Prefix, Func<EtcdKeyValue, StoredSaga> Parse)> ListRanges()
    {
        var isFinal = FinalStates.Contains(State, StringComparer.Ordinal);
        foreach (var keys in names.Select(name => new SagaKeys(cluster.Connection.Root, name)))
        {
            if (!isFinal)
            {
                yield return (keys.Open, key => StoredSaga.OfOpen(keys, key));
            }

            if (isFinal || State is null)
            {
                yield return (keys.Ended, key => StoredSaga.OfEnded(keys, key));
            }
        }
    }

    private sealed record Candidate(long Revision, Func<StoredSaga> Parse);
}
