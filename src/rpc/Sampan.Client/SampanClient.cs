using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Sampan.Calls;
using Sampan.Routing;
using Sampan.Sessions;
using Sampan.Wire;

namespace Sampan;

/// <summary>
/// Uses the groups of stores from a program without a store, by gRPC. It works while one store of the group can be
/// reached. Create one client and use it everywhere: it is thread-safe, and connects with the first request.
/// </summary>
/// <remarks>
/// The stores are programs that embed Sampan and call <c>MapSampan</c> (package <c>Sampan.AspNetCore</c>), or members
/// of <c>sampan server</c>, which have a <see cref="KeyValueStore"/>.
/// <code>
/// await using var client = new SampanClient("http://10.0.0.1:8080", "http://10.0.0.2:8080");
/// var commands = new CommandSet&lt;Counter&gt;().Command&lt;Add&gt;("add").Query&lt;Total&gt;("total");
/// var counter = client.Group(1, commands);
/// await counter.ProposeAsync(new Add(5));
/// long sum = await counter.ReadAsync(new Total());
/// </code>
/// </remarks>
public sealed class SampanClient : IAsyncDisposable, IDisposable
{
    /// <summary>The name of the source of the key-value store's spans.</summary>
    internal const string TelemetryName = "Sampan.Client";

    private static readonly ActivitySource _activities = new(TelemetryName);

    private readonly StoreEndpoint[] _endpoints;
    private readonly GrpcChannel[] _channels;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;
    private readonly MemberAddresses? _members;

    // Guards the open batches of all endpoints, so none of them leaves while it is held.
    private readonly Lock _gate = new();

    // The typed groups, and the key-value store as group 0, which does not exist.
    private readonly ConcurrentDictionary<ulong, object> _groups = new();

    /// <summary>
    /// A client of the stores at these addresses, such as <c>http://10.0.0.1:8080</c>. Throws an
    /// <see cref="ArgumentException"/> for a wrong address.
    /// </summary>
    public SampanClient(params string[] addresses)
        : this(new SampanClientOptions { Addresses = addresses })
    {
    }

    /// <summary>
    /// A client with settings for time limits, TLS and credentials. Throws an <see cref="ArgumentException"/> for a
    /// wrong setting.
    /// </summary>
    public SampanClient(SampanClientOptions options)
        : this(options, RealTime)
    {
    }

    /// <summary>A client with a clock for tests.</summary>
    internal SampanClient(SampanClientOptions options, TimeProvider time)
    {
        options.Validate();
        _channels = new GrpcChannel[options.Addresses.Count];
        for (var i = 0; i < _channels.Length; i++)
        {
            _channels[i] = ChannelDefaults.Create(options.Addresses[i], options.Channel, out var callsApplication);
            CallsApplication |= callsApplication;
        }

        _endpoints =
        [
            .. options.Addresses.Zip(
                _channels,
                (address, channel) => new StoreEndpoint(
                    address, new Groups.GroupsClient(channel), options.CreateHeaders())),
        ];
        _requestTimeout = options.RequestTimeout;
        _time = time;
        _members = options.LearnsMembers ? new MemberAddresses(_endpoints, options with { }, time) : null;
    }

    /// <summary>A client whose channels belong to a factory.</summary>
    internal SampanClient(IEnumerable<StoreEndpoint> endpoints, SampanClientOptions options, TimeProvider time)
    {
        _endpoints = [.. endpoints];
        _channels = [];
        _requestTimeout = options.RequestTimeout;
        _time = time;
        _members = options.LearnsMembers ? new MemberAddresses(_endpoints, options, time) : null;
    }

    /// <summary>The log of the application; null if it has not registered this client.</summary>
    internal ILogger? Logger { get; init; }

    /// <summary>The scope of the service that has registered this client.</summary>
    internal Base.NameScope? Scope { get; init; }

    /// <summary>Whether each call runs code of the application, which can depend on the caller.</summary>
    internal bool CallsApplication { get; init; }

    // The client is used by programs directly, so it chooses the clock.
#pragma warning disable RS0030
    /// <summary>The clock of the system.</summary>
    internal static TimeProvider RealTime => TimeProvider.System;
#pragma warning restore RS0030

    /// <summary>
    /// Returns a group for status, members and leadership. To propose commands and to read, pass its commands too.
    /// </summary>
    public RemoteGroup Group(ulong group) => new(NewChannel(group), _requestTimeout, _time);

    /// <summary>
    /// Returns a group. The commands are the same set as on the stores. Throws an
    /// <see cref="InvalidOperationException"/> if the group was requested before with another set.
    /// </summary>
    public RemoteGroup<TState> Group<TState>(ulong group, CommandSet<TState> commands)
        where TState : class, new()
    {
        // All callers share one object, because the stores keep results for each.
        var known = _groups.GetOrAdd(
            group,
            static (number, all) => new RemoteGroup<TState>(
                all.Client.NewChannel(number), all.Commands, all.Client._requestTimeout, all.Client._time),
            (Client: this, Commands: commands));
        return known is RemoteGroup<TState> typed && typed.Commands == commands
            ? typed
            : throw new InvalidOperationException(
                $"Group {group} was already requested with another CommandSet. Create one for each group and reuse "
                + "it.");
    }

    /// <summary>
    /// Returns the key-value store of <c>sampan server</c>. All callers share one object.
    /// </summary>
    public KeyValueStore KeyValues() =>
        (KeyValueStore)_groups.GetOrAdd(0, static (_, client) => client.NewKeyValues(), this);

    /// <summary>Closes the connections. Waiting requests fail.</summary>
    public void Dispose()
    {
        _members?.Dispose();
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }
    }

    /// <summary>Like <see cref="Dispose"/>, but first gives completed writes a second to free their keys.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_groups.GetValueOrDefault(0UL) is KeyValueStore store)
        {
            await store.WhenIdleAsync().WaitAsync(TimeSpan.FromSeconds(1), _time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Dispose();
    }

    // Requests to all regions share calls.
    private KeyValueStore NewKeyValues()
    {
        var batches = new ConcurrentDictionary<StoreEndpoint, RequestBatches>();
        var directory = new RegionDirectory(
            group => new GroupChannel(group.Value, _endpoints, _requestTimeout, _time, _members) { Batches = Find },
            _requestTimeout,
            _time)
        { Together = SendTogether };
        _members?.Start(Logger);
        return new KeyValueStore(directory, _requestTimeout, _time)
        {
            Activities = _activities,
            Gate = new OwnWrites(_requestTimeout, _time),
            Scope = Scope ?? Base.NameScope.Default,
            Warn = Warn,
        };

        RequestBatches Find(StoreEndpoint endpoint) => batches.GetOrAdd(
            endpoint, static (one, self) => new(one, self.GetAttemptTimeout, self._gate, self._time), this);
    }

    private void SendTogether(Action send)
    {
        lock (_gate)
        {
            send();
        }
    }

    private TimeSpan GetAttemptTimeout() =>
        GroupChannel.AttemptTimeoutOf(_requestTimeout, (_members?.Current ?? _endpoints).Length);

    private GroupChannel NewChannel(ulong group) => new(group, _endpoints, _requestTimeout, _time)
    {
        Context = CallsApplication ? CallerContext.Separate : CallerContext.Traced,
    };

    private void Warn(string warning)
    {
        if (Logger is { } logger)
        {
            Log.UnsafeCall(logger, warning);
            return;
        }

        // The stores cannot notice this mistake, and a client that the program has created itself has no log.
        Console.Error.WriteLine($"Sampan: {warning}.");
    }
}
