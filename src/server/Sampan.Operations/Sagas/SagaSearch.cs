using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Sampan.Persistence;

namespace Sampan.Operations.Sagas;

/// <summary>
/// Finds the sagas that meet all given conditions: those with an alarm, then the other open ones, and then the finished
/// ones, beginning with the newest. Each page has a share of each name.
/// </summary>
internal sealed class SagaSearch(SagaReader reader, IReadOnlyList<string> names)
{
    /// <summary>The states that a search can select.</summary>
    public static readonly string[] States =
        ["open", "failing", "running", "waiting", "undoing", "succeeded", "undone"];

    private const int ShareMin = 5;

    // The caller continues a longer search.
    private const int RoundsMax = 20;

    /// <summary>One of <see cref="States"/>.</summary>
    public string? State { get; init; }

    /// <summary>The name of the tenant.</summary>
    public string? Tenant { get; init; }

    /// <summary>The beginning of the ID.</summary>
    public string? Id { get; init; }

    // Null is the search by ID.
    private SagaSelection?[] Lists => State switch
    {
        _ when Id is not null => [null],
        null => [SagaSelection.Failing, SagaSelection.Open, SagaSelection.Finished],
        "failing" => [SagaSelection.Failing],
        "succeeded" or "undone" => [SagaSelection.Finished],
        _ => [SagaSelection.Failing, SagaSelection.Open],
    };

    /// <summary>Returns about this many sagas, and the position of the next page; null if there is none.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<(List<StoredSaga> Found, string? Next)> FindAsync(
        string? position, int count, CancellationToken cancellation)
    {
        var rounds = 0;
        var all = await Task.WhenAll(names.Select(name => reader.OpenAsync(name, cancellation)));
        var (list, positions) = Parse(position);
        var found = new List<StoredSaga>();
        do
        {
            var unfinished = Array.FindAll(all, records => positions.ContainsKey(records.Keys.Name));
            var share = Math.Max(ShareMin, (count - found.Count) / Math.Max(1, unfinished.Length));
            var pages = await Task.WhenAll(unfinished.Select(
                records => ReadAsync(records, Lists[list], positions[records.Keys.Name], share, cancellation)));
            found.AddRange(unfinished.Zip(pages)
                .SelectMany(read => read.Second.Sagas.Select(saga => reader.Describe(read.First, saga)))
                .Where(saga => IsSelected(saga, Lists[list])));
            positions = unfinished.Zip(pages).Where(read => read.Second.Next is not null)
                .ToDictionary(read => read.First.Keys.Name, read => read.Second.Next, StringComparer.Ordinal);
            if (positions.Count == 0)
            {
                (list, positions) = (list + 1, Begin());
            }
        }
        while (list < Lists.Length && found.Count < count && ++rounds < RoundsMax);

        // A saga that continues meanwhile can be in two lists.
        var sorted = found.AsEnumerable().Reverse().DistinctBy(saga => (saga.Name, saga.Id))
            .OrderBy(saga => saga.Rank).ThenByDescending(saga => saga.At)
            .ThenBy(saga => saga.Id, StringComparer.Ordinal);
        return ([.. sorted], list < Lists.Length ? TextOf(list, positions) : null);
    }

    private static string TextOf(int list, Dictionary<string, string?> positions)
    {
        var lines = positions.Select(one => $"{one.Key}/{one.Value}").Prepend(FormattableString.Invariant($"{list}"));
        return Base64Url.EncodeToString(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
    }

    private (int List, Dictionary<string, string?> Positions) Parse(string? position)
    {
        if (position is null)
        {
            return (0, Begin());
        }

        var lines = Base64Url.IsValid(position)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(position)).Split('\n')
            : [string.Empty];
        if (!int.TryParse(lines[0], NumberStyles.None, provider: null, out var list) || list >= Lists.Length)
        {
            throw new Views.ViewException(
                $"The position is '{PlainText.Name(position)}'; it must be from an earlier page of this search.");
        }

        var positions = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var parts in lines.Skip(1).Select(line => line.Split('/', 2)))
        {
            positions[parts[0]] = parts is [_, { Length: > 0 } own] ? own : null;
        }

        return (list, positions);
    }

    private Dictionary<string, string?> Begin() =>
        names.ToDictionary(name => name, string? (_) => null, StringComparer.Ordinal);

    private Task<FoundPage> ReadAsync(
        ISagaRecords records, SagaSelection? list, string? position, int count, CancellationToken cancellation) =>
        list is { } selection
            ? records.ListAsync(selection, position, count, cancellation)
            : records.SearchAsync(Id ?? string.Empty, position, count, cancellation);

    private bool IsSelected(StoredSaga saga, SagaSelection? list) => (list != SagaSelection.Open || saga.Alarm is null)
        && (State is null || saga.IsIn(State))
        && (Tenant is null || string.Equals(saga.Tenant, Tenant, StringComparison.Ordinal));
}
