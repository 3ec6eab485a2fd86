using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Queries;

namespace Sampan.Compatibility.Tests;

/// <summary>Compares the key-value store of a stored cluster with what the earlier version returned.</summary>
internal static class StoredRegions
{
    // The stored cluster has made so many. It can add decisions about leaders when it runs again.
    private const ulong Decisions = 9;

    /// <summary>Returns the first difference; null if there is none, or if the folder has no regions.</summary>
    public static async Task<string?> CompareAsync(string source, IEnumerable<string> addresses)
    {
        var path = Path.Combine(source, "regions.txt");
        if (!File.Exists(path))
        {
            return null;
        }

        var expected = await File.ReadAllLinesAsync(path);
        var session = await File.ReadAllLinesAsync(Path.Combine(source, "session.txt"));
        foreach (var address in addresses)
        {
            using var client = Connect(address);
            var found = await ReadAsync(client);
            if (!found.SequenceEqual(expected, StringComparer.Ordinal))
            {
                return $"{address} has other regions or keys:\n{string.Join('\n', found)}";
            }

            // A client asks for the result of its last command.
            using var http = new HttpClient();
            using var answer = await http.PostAsync($"{address}/v3/groups/read", new StringContent(session[0]));
            var text = await answer.Content.ReadAsStringAsync();
            if (!text.StartsWith($"{{\"answer\":\"{session[1]}\"", StringComparison.Ordinal))
            {
                return $"{address} has another result in the session: {text}";
            }
        }

        // Last, because it changes the data.
        using var writer = Connect(addresses.First());
        var visits = await writer.KeyValues().AddAsync("visits", 1);
        return visits == 2 ? null : $"the counter has become {visits}";
    }

    // The limit only ends a request that hangs.
    private static SampanClient Connect(string address) =>
        new(new SampanClientOptions { Addresses = [address], RequestTimeout = TimeSpan.FromMinutes(3) });

    private static async Task<List<string>> ReadAsync(SampanClient client)
    {
        var placement = client.Group(RegionNumber.Placement.Value, PlacementCommands.CreateSet());
        return
        [
            .. (await placement.ReadAsync(new ListRules())).Select(
                rule => $"rule {new Bytes(rule.Prefix)}: {rule.Voters} voters, {rule.KeepTogether} parts together"),
            .. (await placement.ReadAsync(new ListRegions())).Select(
                one => $"region {one.Region}: version {one.Report?.Version}, keys [{one.Report?.Keys}]"),
            .. (await placement.ReadAsync(new ListDecisions())).Where(one => one.Number <= Decisions)
                .Select(one => $"decision {one.Number} on region {one.Region}: {one.Text}"),

            // A snapshot would open a session, and so remove the stored one, which has ended by now.
            .. await client.KeyValues().ScanAsync(string.Empty, ReadConsistency.PageByPage)
                .Select(one => $"key {one.Key}: revision {one.Revision}, {one.Value}").ToListAsync(),
        ];
    }
}
