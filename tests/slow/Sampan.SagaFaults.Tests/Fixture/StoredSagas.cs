using System.Text.Json;
using Sampan.TestClusters;

namespace Sampan.SagaFaults.Tests.Fixture;

/// <summary>Reads the records of sagas from the key-value store, without the code of sagas.</summary>
internal sealed class StoredSagas(MemberCluster cluster, string name) : IDisposable
{
    private readonly SampanClient _client = new(new SampanClientOptions
    {
        Addresses = [.. cluster.Members.Select(member => member.Endpoint.GetLeftPart(UriPartial.Authority))],
        RequestTimeout = TimeSpan.FromMinutes(2),
    });

    /// <summary>Whether a state is a final one.</summary>
    public static bool HasEnded(string? state) => state is "Succeeded" or "Undone";

    /// <summary>Returns the state of each saga by its ID.</summary>
    public async Task<IReadOnlyDictionary<string, string?>> ReadStatesAsync()
    {
        var states = new Dictionary<string, string?>(StringComparer.Ordinal);
        await foreach (var stored in _client.KeyValues().ScanAsync($"/sampan/sagas/{name}/b/"))
        {
            if (stored.Key.ToString().Split('/') is [.., "id", var id])
            {
                states[id] = JsonElement.Parse(stored.Value.ToString()).GetProperty("state").GetString();
            }
        }

        return states;
    }

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();
}
