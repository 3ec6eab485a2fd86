using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Sampan.Following;

/// <summary>The content of the last-good file: the values that the last run used, by layer.</summary>
internal sealed record LastGoodValues
{
    /// <summary>The service that used them; null in files of earlier releases.</summary>
    public string? Service { get; init; }

    /// <summary>The cluster and the root that had them; null in files of earlier releases.</summary>
    public FileOrigin? Origin { get; init; }

    /// <summary>The values of each document and prefix.</summary>
    [JsonRequired]
    public SortedDictionary<string, LastGoodLayer> Layers { get; init; } = new(StringComparer.Ordinal);

    /// <summary>Whether an instance of this service with these layers used the values.</summary>
    public bool IsOf(string service, IReadOnlyCollection<string> layers) =>
        string.Equals(Service ?? service, service, StringComparison.Ordinal)
        && Layers.Count == layers.Count && layers.All(Layers.ContainsKey);

    /// <summary>The values of these layers, in their order. Fails if one of them is missing.</summary>
    public bool TryGet(IEnumerable<string> names, [NotNullWhen(true)] out IReadOnlyList<LayerValues>? values)
    {
        var found = names.Select(name => Layers.GetValueOrDefault(name)).ToList();
        values = found.Contains(null)
            ? null
            : [.. found.OfType<LastGoodLayer>().Select(layer => new LayerValues(layer.Release, layer.Values))];
        return values is not null;
    }
}
