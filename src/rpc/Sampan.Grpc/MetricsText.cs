using System.Globalization;
using System.Text;

namespace Sampan.Grpc;

/// <summary>Writes metrics in the text format of Prometheus, version 0.0.4.</summary>
internal sealed class MetricsText
{
    private readonly StringBuilder _text = new();
    private (string Help, bool IsCounter) _family = (string.Empty, false);

    /// <summary>If set, it also receives the samples as values, except those whose labels are given as text.</summary>
    internal List<MetricSample>? Values { get; init; }

    /// <summary>If set, it replaces the values of the labels <c>topic</c> and <c>group</c>.</summary>
    internal Func<string, string>? HideName { get; init; }

    /// <summary>Writes a gauge: a value that can rise and fall.</summary>
    public void Gauge(string name, string help, double value)
    {
        Family(name, help, "gauge");
        Sample(name, value);
    }

    /// <summary>Writes a counter: a value that only grows until the process ends.</summary>
    public void Counter(string name, string help, double value)
    {
        Family(name, help, "counter");
        Sample(name, value);
    }

    /// <summary>Writes a histogram.</summary>
    public void Histogram(string name, string help, DurationHistogram histogram)
    {
        Family(name, help, "histogram");
        var (counts, sum) = histogram.Read();
        Buckets(name, histogram.BoundsSeconds, counts, sum);
    }

    /// <summary>
    /// Writes the samples of a histogram of the current family: its labels without braces, the upper bounds, the count
    /// of each bucket, and the sum.
    /// </summary>
    public void Buckets(
        string name, string labels, IReadOnlyList<double> bounds, IReadOnlyList<long> counts, double sum)
    {
        var total = 0L;
        var before = labels.Length > 0 ? labels + "," : string.Empty;
        for (var i = 0; i < counts.Count; i++)
        {
            total += counts[i];
            var bound = i < bounds.Count ? Format(bounds[i]) : "+Inf";
            Sample(name + "_bucket", $"{{{before}le=\"{bound}\"}}", total);
        }

        labels = labels.Length > 0 ? $"{{{labels}}}" : string.Empty;
        Sample(name + "_sum", labels, sum);
        Sample(name + "_count", labels, total);
    }

    /// <summary>Starts a metric family. Its samples follow.</summary>
    public void Family(string name, string help, string type)
    {
        _family = (help, type is "counter");
        _text.Append("# HELP ").Append(name).Append(' ').Append(help).Append('\n')
            .Append("# TYPE ").Append(name).Append(' ').Append(type).Append('\n');
    }

    /// <summary>Writes a sample of the current family. The labels are in braces, or empty.</summary>
    public void Sample(string name, string labels, double value) =>
        _text.Append(name).Append(labels).Append(' ').Append(Format(value)).Append('\n');

    /// <inheritdoc/>
    public override string ToString() => _text.ToString();

    /// <summary>Writes a sample of the current family. The values of its labels can be any text.</summary>
    internal void Sample(string name, double value, params (string Name, string Value)[] labels)
    {
        Sample(name, labels.Length == 0 ? string.Empty : $"{{{Format(labels)}}}", value);
        Values?.Add(new(name, _family.Help, _family.IsCounter, value, labels));
    }

    /// <summary>Writes a histogram of the current family. The values of its labels can be any text.</summary>
    internal void Buckets(
        string name,
        IReadOnlyList<double> bounds,
        IReadOnlyList<long> counts,
        double sum,
        params (string Name, string Value)[] labels)
    {
        Buckets(name, Format(labels), bounds, counts, sum);
        var total = 0L;
        for (var i = 0; Values is not null && i < counts.Count; i++)
        {
            total += counts[i];
            var bound = ("le", i < bounds.Count ? Format(bounds[i]) : "+Inf");
            Values.Add(new($"{name}_bucket", _family.Help, IsCounter: true, total, [.. labels, bound]));
        }

        Values?.Add(new($"{name}_sum", _family.Help, IsCounter: true, sum, labels));
        Values?.Add(new($"{name}_count", _family.Help, IsCounter: true, counts.Sum(), labels));
    }

    private string Format((string Name, string Value)[] labels) =>
        string.Join(',', labels.Select(label => $"{label.Name}=\"{Escape(ValueOf(label))}\""));

    private string ValueOf((string Name, string Value) label) =>
        HideName is { } hide && label.Name is ("topic" or "group") ? hide(label.Value) : label.Value;

    private static string Escape(string value) => value.Replace("\\", "\\\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);

    private static string Format(double value) => value.ToString("R", CultureInfo.InvariantCulture);
}
