using System.ComponentModel;
using System.Globalization;
using System.Text;

namespace Sampan.Grpc;

/// <summary>Writes metrics in the text format of Prometheus, version 0.0.4.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MetricsText
{
    private readonly StringBuilder _text = new();

    /// <summary>Writes a gauge: a value that can rise and fall.</summary>
    public void Gauge(string name, string help, double value)
    {
        Family(name, help, "gauge");
        Sample(name, string.Empty, value);
    }

    /// <summary>Writes a counter: a value that only grows until the process ends.</summary>
    public void Counter(string name, string help, double value)
    {
        Family(name, help, "counter");
        Sample(name, string.Empty, value);
    }

    /// <summary>Writes a histogram.</summary>
    public void Histogram(string name, string help, DurationHistogram histogram)
    {
        Family(name, help, "histogram");
        var (counts, sum) = histogram.Read();
        Buckets(name, string.Empty, histogram.BoundsSeconds, counts, sum);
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
    public void Family(string name, string help, string type) => _text
        .Append("# HELP ").Append(name).Append(' ').Append(help).Append('\n')
        .Append("# TYPE ").Append(name).Append(' ').Append(type).Append('\n');

    /// <summary>Writes a sample of the current family. The labels are in braces, or empty.</summary>
    public void Sample(string name, string labels, double value) =>
        _text.Append(name).Append(labels).Append(' ').Append(Format(value)).Append('\n');

    /// <inheritdoc/>
    public override string ToString() => _text.ToString();

    private static string Format(double value) => value.ToString("R", CultureInfo.InvariantCulture);
}
