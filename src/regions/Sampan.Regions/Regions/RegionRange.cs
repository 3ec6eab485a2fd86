using System.Diagnostics.Metrics;
using Sampan.Backups;
using Sampan.Base;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Backups;
using Sampan.Regions.Protocol;
using Sampan.Regions.Watches;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.Regions;

/// <summary>
/// The groups of all regions. The founders create the first one, and the placement group decides on others.
/// </summary>
internal sealed class RegionRange : GroupRange
{
    private readonly RegionStore _store;

    // Every reader of keys can export them, so exports have a limit of their own, and cannot prevent backups.
    private BackupSender? _exports;

    /// <summary>The regions of a store.</summary>
    public RegionRange(RegionStore store)
        : base(
            RegionNumber.ToGroup(RegionNumber.First).Value,
            RegionNumber.ToGroup(uint.MaxValue).Value,
            store.Machines,
            isDynamic: false)
    {
        _store = store;
        Shared = store;
        IsMovable = true;
        SendBackupAsync = (host, receive, ended) => host.Backups.SendAsync(
            send =>
                new BackupRun(host, store, sources: null, send, ended).RunAsync(hasMessages: false), receive, ended);
    }

    /// <inheritdoc/>
    public override string? Refusal => _store.Space.Refusal?.ToString();

    /// <inheritdoc/>
    public override string? Warning => _store.Abandoned?.Warning ?? _store.Comparison?.Warning;

    /// <inheritdoc/>
    public override bool IsDamaged => _store.Database.IsDamaged;

    /// <inheritdoc/>
    public override void AddAnswers(StoreHost host) => _store.AddAnswers(host);

    /// <inheritdoc/>
    public override void Open(string dataPath, IFileSystem files, TimeProvider time) =>
        _store.Open(dataPath, files, time);

    /// <inheritdoc/>
    public override IReadOnlyList<StoreId> StoresOf(GroupId group) => _store.Replicas.Of(group);

    /// <inheritdoc/>
    public override RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand) =>
        !isCommand ? null
        : RegionFormat.IsOfClient(request) ? Count(_store.ObjectionTo(request))
        : new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            "the region cannot read the command: the caller and the store have different versions of Sampan");

    /// <inheritdoc/>
    public override IGroupChannel ChannelTo(GroupId group, StoreHost host) => RegionChannel.Open(group, host);

    /// <inheritdoc/>
    public override ValueTask<PollAnswer> PollAsync(
        GroupId group, StoreHost host, WatchPoll poll, CancellationToken cancellation) =>
        _store.Machines.Find(group) is { } region
            ? RegionPoll.RunAsync(group, region, host, poll, cancellation)
            : throw new RaftException(
                RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"store {host.Self} has no keys of the region");

    /// <inheritdoc/>
    public override Task ExportAsync(
        StoreHost host,
        ReadOnlyMemory<byte> prefix,
        Func<ReadOnlyMemory<byte>, Task> receive,
        CancellationToken cancellation) =>
        LazyInitializer.EnsureInitialized(ref _exports, () => new BackupSender(host.Time)).SendAsync(
            send => new BackupRun(host, _store, sources: null, send, cancellation).ExportAsync(KeyRange.Prefix(prefix)),
            receive,
            cancellation);

    /// <inheritdoc/>
    public override void AddInstruments(Meter meter) => RegionInstruments.Add(meter, _store);

    // Such a command reaches no channel, which would count it.
    private RaftException? Count(RaftException? refusal)
    {
        if (refusal is not null)
        {
            _store.Measured?.Invoke(new RegionRequest(IsWrite: true, RegionRequest.LabelOf(refusal), TimeSpan.Zero));
        }

        return refusal;
    }
}
