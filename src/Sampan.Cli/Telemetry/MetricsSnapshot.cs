using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;

namespace Sampan.Cli.Telemetry;

/// <summary>The metrics of a store at one time.</summary>
internal sealed class MetricsSnapshot
{
    private readonly Dictionary<string, MetricFamily> _families = new(StringComparer.Ordinal);

    private MetricsSnapshot()
    {
    }

    /// <summary>All metrics, by name.</summary>
    public IReadOnlyDictionary<string, MetricFamily> Families => _families;

    /// <summary>
    /// Reads text in the format of Prometheus, as the server writes it. A histogram becomes two counters; its buckets
    /// are left out.
    /// </summary>
    public static MetricsSnapshot Parse(string text)
    {
        var snapshot = new MetricsSnapshot();
        var (help, type) = (string.Empty, string.Empty);
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split(' ', 4) is ["#", var kind, _, var rest])
            {
                (help, type) = kind is "HELP" ? (rest, type) : (help, rest);
                continue;
            }

            var value = line.LastIndexOf(' ');
            var brace = line.IndexOf('{', StringComparison.Ordinal);
            var name = line[..(brace < 0 ? value : brace)];
            if (!name.EndsWith("_bucket", StringComparison.Ordinal))
            {
                snapshot.Add(
                    new MetricFamily(name, help, IsCounter: type is "counter" or "histogram"),
                    double.Parse(line.AsSpan(value + 1), CultureInfo.InvariantCulture),
                    brace < 0 ? string.Empty : line[(brace + 1)..(value - 1)]);
            }
        }

        return snapshot;
    }

    /// <summary>The samples of a metric.</summary>
    public IEnumerable<Measurement<double>> Of(string name) =>
        _families.TryGetValue(name, out var family) ? family.Samples : [];

    // Clients choose some values, such as the names of consumer groups, so these can contain any character.
    private static IEnumerable<KeyValuePair<string, object?>> ReadLabels(string labels)
    {
        for (var i = 0; i < labels.Length; i += "\",".Length)
        {
            var (name, value) = (labels[i..labels.IndexOf('=', i)], new StringBuilder());
            for (i += name.Length + "=\"".Length; labels[i] != '"'; i++)
            {
                var isEscape = labels[i] == '\\';
                i += isEscape ? 1 : 0;
                value.Append(isEscape && labels[i] == 'n' ? '\n' : labels[i]);
            }

            yield return new(name, value.ToString());
        }
    }

    private void Add(MetricFamily family, double value, string labels)
    {
        _families.TryAdd(family.Name, family);
        _families[family.Name].Samples.Add(new Measurement<double>(value, ReadLabels(labels)));
    }
}
