using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;
using Sampan.Transport;

namespace Sampan.Members;

/// <summary>Asks all stores about their groups and their peers, and answers them. Any thread.</summary>
internal sealed class StoreSummaries
{
    private readonly StoreHost _host;
    private readonly SampanOptions _options;

    /// <summary>Creates it for a store that has not started.</summary>
    public StoreSummaries(StoreHost host, SampanOptions options, IFileSystem files)
    {
        _host = host;
        _options = options;
        Listed = EmbeddedSettings.PeersOf(options);
        Mark = new DrainMark(host, options.FullDataPath, files);
        host.Questions.Answer(Question.Summary, _ => Describe().Encode());
    }

    /// <summary>The other stores in the settings.</summary>
    public IReadOnlyList<PeerAddress> Listed { get; set; }

    /// <summary>Whether this store is drained.</summary>
    public DrainMark Mark { get; }

    /// <summary>Asks this store and all others.</summary>
    public async Task<StoreSurvey> SurveyAsync(TimeSpan timeLimit, CancellationToken cancellation)
    {
        var stores = _host.Peers.Union([_options.Store]);
        var answers = await _host.Questions.AskAsync(stores, Question.Summary, [], timeLimit, cancellation)
            .ConfigureAwait(false);
        var summaries = new Dictionary<ulong, StoreSummary>();
        foreach (var (store, bytes) in answers)
        {
            if (StoreSummary.TryDecode(bytes) is { } summary)
            {
                summaries[store] = summary;
            }
        }

        return new StoreSurvey(summaries);
    }

    private StoreSummary Describe()
    {
        var own = _host.Statuses.Where(status => !status.IsRemoved).ToArray();
        var members = new SortedSet<ulong>();
        foreach (var status in own)
        {
            foreach (var member in status.Configuration.Members)
            {
                members.Add(member.Store.Value);
            }
        }

        var first = Array.Find(
            own, one => one.LastIndex > 0 && _host.Find(one.Group) is { IsDynamic: false, IsMovable: false });
        return new StoreSummary(
            FitnessWith(own.Length),
            (ulong)own.Length,
            first?.Group.Value ?? 0,
            [.. members],
            [.. Listed.Select(peer => peer.Store.Value)]);
    }

    private StoreFitness FitnessWith(int groups)
    {
        if (Mark.IsSet)
        {
            return StoreFitness.Drained;
        }

        var hasRoom = _host.Disk.State == DiskState.Healthy && groups < _options.GroupsMax;
        return hasRoom ? StoreFitness.Fit : StoreFitness.Impaired;
    }
}
