namespace Sampan.Registry;

/// <summary>
/// What administrators have set for the instances of a service: which are disabled, and their weights. Weights share
/// the prefix of disabled instances, because every caller can read it and already watches it. Not thread-safe.
/// </summary>
internal sealed class InstanceOverrides
{
    private const string WeightPrefix = "weight/";

    private readonly HashSet<string> _disabled = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, int> _weights = new(StringComparer.Ordinal);

    /// <summary>Whether nothing is set.</summary>
    public bool IsEmpty => _disabled.Count == 0 && _weights.Count == 0;

    /// <summary>The names of the disabled instances.</summary>
    public IReadOnlySet<string> Disabled => _disabled;

    /// <summary>The weights, each with what it is for, such as <c>version 1.5.0</c>.</summary>
    public IEnumerable<(string Subject, int Weight)> Weights => _weights.Select(
        weight => (string.Join(' ', weight.Key[WeightPrefix.Length..].Split('/', 2)), weight.Value));

    /// <summary>The end of the key with the weight of an instance.</summary>
    public static string OfInstance(string instance) => $"{WeightPrefix}instance/{instance}";

    /// <summary>The end of the key with the weight of each instance of a version.</summary>
    public static string OfVersion(string version) => $"{WeightPrefix}version/{version}";

    /// <summary>Reads keys below <see cref="RegistryKeys.Disabled"/>, by service. Warns of wrong ones.</summary>
    public static Dictionary<string, InstanceOverrides> ReadAll(IEnumerable<EtcdKeyValue> found, RegistryKeys keys)
    {
        var all = new Dictionary<string, InstanceOverrides>(StringComparer.Ordinal);
        foreach (var key in found.Where(RecordReader.HasTextName))
        {
            if (key.Key[keys.Disabled.Length..].Split('/', 2) is [var service, var name])
            {
                all.TryAdd(service, new InstanceOverrides());
                if (all[service].Update(name, key.Value) is { } problem)
                {
                    RecordReader.Skip(key, problem);
                }
            }
        }

        return all;
    }

    /// <summary>Stores the value of a key, which is null if it was deleted. Returns what is wrong with it.</summary>
    public string? Update(string name, ReadOnlyMemory<byte>? value)
    {
        _disabled.Remove(name);
        _weights.Remove(name);
        if (value is not { } bytes)
        {
            return null;
        }

        if (!name.StartsWith(WeightPrefix, StringComparison.Ordinal))
        {
            _disabled.Add(name);
            return null;
        }

        var (weighting, problem) = RecordReader.Parse(
            bytes.Span, InstanceJson.Readable.Weighting, read => Weighting.ProblemOf(read.Weight));
        if (weighting is not null)
        {
            _weights[name] = weighting.Weight;
        }

        return problem;
    }

    /// <summary>Returns the weight that was set for an instance, or else for its version, or else its own.</summary>
    public int WeightOf(string instance, InstanceRecord record)
    {
        var own = record.Weight ?? Weighting.Default;
        if (_weights.Count == 0)
        {
            return own;
        }

        var ofVersion = record.Version is { } version ? _weights.GetValueOrDefault(OfVersion(version), own) : own;
        return _weights.GetValueOrDefault(OfInstance(instance), ofVersion);
    }
}
