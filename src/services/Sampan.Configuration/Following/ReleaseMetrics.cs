using System.Diagnostics.Metrics;
using Sampan.Documents;

namespace Sampan.Following;

/// <summary>Reports which releases this instance uses and rejects.</summary>
internal sealed class ReleaseMetrics
{
    // Guards _record, which the meter reads on another thread.
    private readonly Lock _gate = new();
    private ReleasesInUse _record = new();

    /// <summary>Adds the instruments to a meter.</summary>
    public ReleaseMetrics(Meter meter)
    {
        meter.CreateObservableGauge(
            "sampan.config.release",
            () => ReadEach((record, document) => record.Releases[document]),
            description: "The release of the document that this instance uses.");
        meter.CreateObservableGauge(
            "sampan.config.rejected",
            () => ReadEach((record, document) => record.Rejected.ContainsKey(document) ? 1 : 0),
            description: "1 while this instance rejects a newer release of the document, otherwise 0.");
    }

    /// <summary>Replaces what is reported. The record does not change afterwards.</summary>
    public void Update(ReleasesInUse record)
    {
        lock (_gate)
        {
            _record = record;
        }
    }

    private IEnumerable<Measurement<int>> ReadEach(Func<ReleasesInUse, string, int> read)
    {
        ReleasesInUse record;
        lock (_gate)
        {
            record = _record;
        }

        return record.Releases.Keys.Select(document => new Measurement<int>(
            read(record, document), new KeyValuePair<string, object?>("sampan.document", document)));
    }
}
