using Microsoft.Extensions.Logging;
using Sampan.Io;
using Sampan.Model;

namespace Sampan.Cluster;

/// <summary>A store of a test cluster over all its process runs, with the same settings and data.</summary>
internal sealed class TestStore
{
    private readonly SampanOptions _options;
    private readonly Action<SampanGroups> _groups;
    private readonly NetworkCuts _cuts;
    private readonly ILoggerFactory _logs;
    private KillableFiles? _files;

    /// <summary>A store that does not run yet.</summary>
    public TestStore(SampanOptions options, Action<SampanGroups> groups, NetworkCuts cuts, ILoggerFactory logs)
    {
        _options = options;
        _groups = groups;
        _cuts = cuts;
        _logs = logs;
    }

    /// <summary>The ID.</summary>
    public ulong Id => _options.Store;

    /// <summary>The running store; null if it does not run.</summary>
    public SampanStore? Running { get; private set; }

    /// <summary>Why it does not run, for messages.</summary>
    public string Absence { get; private set; } = "not started";

    /// <summary>Completes when the killed store no longer uses its files.</summary>
    public Task Closed { get; private set; } = Task.CompletedTask;

    /// <summary>Opens its port and its data, and starts it.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        await Closed.WaitAsync(cancellation).ConfigureAwait(false);
        var declared = new SampanGroups();
        _groups(declared);
        var files = new KillableFiles(new OsFileSystem());
        var store = new SampanStore(_options, declared, new() { Files = files }, _logs)
        {
            Intercept = transport => new CutTransport(new StoreId(Id), transport, _cuts),
        };
        var isStarted = false;
        try
        {
            store.Open();
            await store.StartAsync(cancellation).ConfigureAwait(false);
            (_files, Running) = (files, store);
            isStarted = true;
        }
        finally
        {
            if (!isStarted)
            {
                store.Stop();
            }
        }
    }

    /// <summary>Stops it as a program does at its end.</summary>
    public async Task StopAsync()
    {
        if (Running is { } store)
        {
            Running = null;
            Absence = "stopped";
            await store.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Ends it without a handover. Nothing changes its files from now on.</summary>
    public void Kill()
    {
        if (Running is { } store)
        {
            Running = null;
            Absence = "killed";
            _files?.Kill();
            store.Stop();
            Closed = store.Host.Closed;
        }
    }
}
