using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Backups;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Sessions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// This member's access to the catalog. Requests wait for a leader, at most for the request timeout, and fail with a
/// <see cref="RaftException"/>. Any thread.
/// </summary>
internal sealed class CatalogAccess
{
    private static readonly TimeSpan _checkInterval = TimeSpan.FromSeconds(1);

    private readonly QueueStoreOptions _options;
    private readonly StoreHost _host;
    private readonly TimeProvider _time;
    private readonly RequestRetries _retries;
    private readonly DetourChannel _detour;
    private readonly Lazy<CommandClient<CatalogState>> _client, _detourClient;
    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the three objects below, which never change. The copy is a later view that another member has sent.
    private readonly Lock _gate = new();
    private CatalogView _view = CatalogView.Empty;
    private CatalogView? _copy;
    private ConsumerUse _use = ConsumerUse.None;

    /// <summary>Creates it for a store that is not open yet.</summary>
    public CatalogAccess(QueueStoreOptions options, StoreHost host, TimeProvider time)
    {
        _options = options;
        _host = host;
        _time = time;
        _retries = new RequestRetries(options.RequestTimeout, time);
        var commands = CatalogCommands.CreateSet();
        Range = new TypedRange<CatalogState>(Id.Value, Id.Value, commands, isDynamic: false, Notice)
        {
            ServesClientsOn = store => View.FindMember(store) is not null,
        };
        _client = new(() => new(commands, new LocalChannel(Id, host), options.RequestTimeout, time));
        _detour = new DetourChannel(Id, host);
        _detourClient = new(() => new(commands, _detour, options.RequestTimeout, time));
    }

    /// <summary>The group of the catalog.</summary>
    public static GroupId Id => new(2);

    /// <summary>Lets proposals wait for a backup.</summary>
    public required BackupHolds Holds { private get; init; }

    /// <summary>Declares the group to the store.</summary>
    public GroupRange Range { get; }

    /// <summary>Reports each new <see cref="View"/>.</summary>
    public ChangeSignal Changes { get; } = new();

    /// <summary>
    /// The topics and members. It includes the effect of each proposal and linearizable read that has completed on this
    /// member. If only other members reach the leader, it follows their replicas.
    /// </summary>
    public CatalogView View
    {
        get
        {
            lock (_gate)
            {
                return _copy ?? _view;
            }
        }
    }

    /// <summary>How much of their limits the consumer groups in this member's replica use.</summary>
    public ConsumerUse Use
    {
        get
        {
            lock (_gate)
            {
                return _use;
            }
        }
    }

    /// <summary>The status of this member's replica; null if it has none.</summary>
    public GroupStatus? Status => _host.StatusOf(Id);

    /// <summary>The store that leads the catalog; 0 if none is known.</summary>
    public ulong LeaderStore =>
        Status is { } status && status.Configuration.TryGetMember(status.Leader, out var leader)
            ? leader.Store.Value
            : 0;

    /// <summary>Returns the snapshot of a catalog without topics and consumer groups.</summary>
    public static ISnapshotWriter BeginEmptySnapshot() =>
        new CommandStateMachine<CatalogState>(CatalogCommands.CreateSet()).BeginSnapshot();

    /// <summary>Demands the catalog, and waits until this member has registered its address.</summary>
    public Task EnsureAsync(CancellationToken cancellation) =>
        _registered.Task.IsCompleted ? Task.CompletedTask : DemandAsync(cancellation);

    /// <summary>
    /// Runs a function on the state, on the thread that applies commands. Its result must not share anything with the
    /// state that a command can change.
    /// </summary>
    public ValueTask<TResult> ReadAsync<TResult>(
        Func<CatalogState, TResult> read, ReadConsistency consistency, CancellationToken cancellation) =>
        _retries.SendAsync(
            (Channel: new LocalChannel(Id, _host), Read: read, Consistency: consistency),
            consistency == ReadConsistency.Local ? RepeatedRequest.LocalRead : RepeatedRequest.Read,
            static async (request, limit) =>
            {
                var reader = new StateReader<CatalogState, TResult>(request.Read);
                await request.Channel.Group.ReadAsync(reader, request.Consistency, limit).ConfigureAwait(false);
                return reader.Result;
            },
            cancellation);

    /// <summary>Lists the topics that their first use must not create, because a request for them has failed.</summary>
    public async Task<List<string>> ReadRefusedTopicsAsync(CancellationToken cancellation) =>
        await ReadAsync(state => state.RefusedTopics?.ToList() ?? [], ReadConsistency.Local, cancellation)
            .ConfigureAwait(false);

    /// <summary>Returns <see cref="View"/> after a linearizable read.</summary>
    public async ValueTask<CatalogView> ReadViewAsync(CancellationToken cancellation)
    {
        if (_detour.IsNeeded)
        {
            await CopyViewAsync(cancellation).ConfigureAwait(false);
        }
        else
        {
            await ReadAsync(static _ => true, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        }

        return View;
    }

    /// <summary>Lists the first 100 partitions of a region in Kafka's notation, such as <c>orders-2</c>.</summary>
    public async Task<string> NamePartitionsAsync(GroupId region, CancellationToken cancellation)
    {
        const int NamesMax = 100;
        var view = Status is null ? CatalogView.Empty : await ReadViewAsync(cancellation).ConfigureAwait(false);
        var names = view.Topics.SelectMany(
            topic => OffsetSkip.PartitionsOf(topic, region), (topic, one) => $"{topic.Name}-{one.Number}").ToArray();
        return string.Join(", ", names.Take(NamesMax))
            + (names.Length > NamesMax ? $" and {names.Length - NamesMax} more" : string.Empty);
    }

    /// <summary>
    /// Proposes a command, which is applied at most once, and only in <paramref name="term"/> if given.
    /// </summary>
    public async ValueTask<TResult> ProposeAsync<TResult>(
        ICommand<CatalogState, TResult> command, ulong? term, CancellationToken cancellation)
    {
        using var write = await Holds.BeginWriteAsync().ConfigureAwait(false);
        return await _client.Value.ProposeAsync(command, term, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Declares the job that keeps this member's address in the catalog. The leader also removes the addresses of
    /// former members.
    /// </summary>
    public StoreJob DeclareJob() => StoreJob.Every(_checkInterval, "register the Kafka address", RegisterAsync) with
    {
        NextChange = () => Changes.Next,
    };

    private async Task CopyViewAsync(CancellationToken cancellation)
    {
        var state = await _detourClient.Value
            .ReadAsync(new CopyView(View.Version), ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        if (state is not null)
        {
            var copy = CatalogView.Of(state, previous: null);
            lock (_gate)
            {
                _copy = copy.Version > (_copy ?? _view).Version ? copy : _copy;
            }

            Changes.Raise();
        }
    }

    private async Task RegisterAsync(CancellationToken stopping)
    {
        if (_registered.Task.IsCompleted && _detour.IsNeeded)
        {
            // This member may still lead regions, and must learn that their topics have changed.
            await CopyViewAsync(stopping).ConfigureAwait(false);
        }

        if (!_registered.Task.IsCompleted || !IsRegistered(View))
        {
            await SetAddressAsync(stopping).ConfigureAwait(false);
            _registered.TrySetResult();
        }

        if (View.FindMember(_options.StoreId) is { } own && !_options.Listeners.SequenceEqual(own.Listeners ?? []))
        {
            await ProposeAsync(new SetListeners(own.Store, _options.Listeners), term: null, stopping)
                .ConfigureAwait(false);
        }

        // A member registers after it has joined, so the configuration must be read after the view.
        var members = View.Members;
        if (Status is { IsLeader: true, IsConfigurationCommitted: true } status)
        {
            var stores = status.Configuration.Members.ToArray().Select(member => member.Store.Value);
            foreach (var former in members.Select(member => member.Store).Except(stores))
            {
                await ProposeAsync(new RemoveMember(former), status.Term, stopping).ConfigureAwait(false);
            }

            await MaybeHandOverAsync(status, stopping).ConfigureAwait(false);
        }
    }

    private async Task DemandAsync(CancellationToken cancellation)
    {
        await _host.EnsureGroupAsync(Id, cancellation).ConfigureAwait(false);
        await ChangeSignal.WaitAsync(_registered.Task, _options.RequestTimeout, _time, cancellation)
            .ConfigureAwait(false);
        if (!_registered.Task.IsCompleted)
        {
            throw new RaftException(
                RaftErrorCode.NoLeader,
                RequestOutcome.NotApplied,
                Status is null
                    ? "the message queue has not started yet: its first use needs all members to be running"
                    : "the catalog of the message queue has no leader");
        }
    }

    private async Task SetAddressAsync(CancellationToken stopping)
    {
        if (IsRegistered(await ReadViewAsync(stopping).ConfigureAwait(false)))
        {
            return;
        }

        if (_options.Address is { } address)
        {
            await ProposeAsync(new SetMember(_options.StoreId, address.Host, address.Port), term: null, stopping)
                .ConfigureAwait(false);
        }
        else
        {
            await ProposeAsync(new RemoveMember(_options.StoreId), term: null, stopping).ConfigureAwait(false);
        }
    }

    // The leader coordinates the consumer groups, so clients must be able to reach it.
    private async Task<bool> MaybeHandOverAsync(GroupStatus status, CancellationToken stopping)
    {
        var members = status.Configuration;
        var successors = _options.Address is not null ? [] : members.Members.ToArray()
            .Where(member => members.IsVoter(member.Replica) && View.FindMember(member.Store.Value) is not null
                && _host.Disk.CompareWithLeader(status, member) > 0)
            .ToArray();
        if (successors.Length > 0)
        {
            await new LocalChannel(Id, _host).Group.TransferLeadershipAsync(successors[0].Replica, stopping)
                .ConfigureAwait(false);
        }

        return successors.Length > 0;
    }

    private bool IsRegistered(CatalogView view) => view.FindMember(_options.StoreId) is { } member
        ? member.Port == _options.Address?.Port
            && string.Equals(member.Host, _options.Address.Host, StringComparison.Ordinal)
        : _options.Address is null;

    // Only the thread that applies commands replaces the view.
    private void Notice(CatalogState state)
    {
        var previous = _view;
        var view = CatalogView.Of(state, previous);
        var use = Use.After(state.Consumers);
        lock (_gate)
        {
            (_view, _use, _copy) = (view, use, _copy?.Version > view.Version ? _copy : null);
        }

        if (view != previous)
        {
            Changes.Raise();
        }
    }
}
