using System.Diagnostics.Tracing;
using Microsoft.Diagnostics.NETCore.Client;
using Microsoft.Diagnostics.Tracing;
using Microsoft.Diagnostics.Tracing.Parsers;
using Microsoft.Diagnostics.Tracing.Parsers.Clr;

namespace Sampan.Load;

/// <summary>
/// Records how long garbage collections stop all threads of a .NET process, from the events of its runtime.
/// </summary>
internal sealed class GcPauses : IDisposable
{
    private readonly EventPipeSession _session;
    private readonly string _path;
    private readonly Task _copying;

    private GcPauses(EventPipeSession session, string path)
    {
        _session = session;
        _path = path;
        _copying = CopyAsync();
    }

    /// <summary>Begins to record the pauses of a process.</summary>
    public static GcPauses Record(int processId, string directory)
    {
        var provider = new EventPipeProvider(
            ClrTraceEventParser.ProviderName, EventLevel.Informational, (long)ClrTraceEventParser.Keywords.GC);
        return new GcPauses(
            new DiagnosticsClient(processId).StartEventPipeSession(provider, requestRundown: false),
            Path.Combine(directory, "gc.nettrace"));
    }

    /// <summary>Ends the recording and returns all pauses in milliseconds, the longest one last.</summary>
    public async Task<IReadOnlyList<double>> EndAsync(CancellationToken cancellation)
    {
        await _session.StopAsync(cancellation);
        await _copying;
        var pauses = new List<double>();
        using var events = new EventPipeEventSource(_path);
        double? begun = null;
        events.Clr.GCSuspendEEStart += data =>
            begun = data.Reason is GCSuspendEEReason.SuspendForGC or GCSuspendEEReason.SuspendForGCPrep
                ? data.TimeStampRelativeMSec
                : null;
        events.Clr.GCRestartEEStop += data =>
        {
            if (begun is { } start)
            {
                pauses.Add(data.TimeStampRelativeMSec - start);
                begun = null;
            }
        };
        events.Process();
        pauses.Sort();
        return pauses;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _session.Dispose();
        File.Delete(_path);
    }

    private async Task CopyAsync()
    {
        var file = File.Create(_path);
        await using (file)
        {
            await _session.EventStream.CopyToAsync(file);
        }
    }
}
