using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Wire;

namespace Sampan.Calls;

/// <summary>
/// The endpoints of a client: those that it was given, and those of the members that it has learned. Any thread.
/// </summary>
/// <remarks><see cref="MemberUrls"/> decides which addresses are used.</remarks>
internal sealed class MemberAddresses(StoreEndpoint[] given, SampanClientOptions options, TimeProvider time)
    : IDisposable
{
    // Guards changes of the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (StoreEndpoint Endpoint, GrpcChannel Channel)> _learned =
        new(StringComparer.Ordinal);

    // The client stops using a configured address after its member has left the cluster.
    private readonly HashSet<StoreEndpoint> _listed = [];
    private volatile StoreEndpoint[]? _current;
    private bool _isDisposed;

    /// <summary>The endpoints. A change replaces the array.</summary>
    public StoreEndpoint[] Current => _current ?? given;

    /// <summary>Asks for the members from now on, until it is disposed or no longer referenced.</summary>
    public void Start(ILogger? logger) => _ = FollowAsync(new WeakReference<MemberAddresses>(this), time, logger);

    /// <summary>Uses the list that an endpoint has sent.</summary>
    public void Learn(StoreEndpoint asked, IEnumerable<string> urls)
    {
        var members = MemberUrls.Select(new Uri(asked.Address), urls);
        lock (_gate)
        {
            if (_isDisposed || members is null)
            {
                return;
            }

            var present = given.Where(endpoint => MemberUrls.Contain(members, new Uri(endpoint.Address))).ToArray();
            var others = members.Where(url => !MemberUrls.Contain(present.Select(one => new Uri(one.Address)), url));
            _listed.UnionWith(present);
            StoreEndpoint[] next = [.. given.Except(_listed.Except(present)), .. others.Select(Open)];
            _current = next.SequenceEqual(Current) ? Current : next;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            foreach (var (_, channel) in _learned.Values)
            {
                channel.Dispose();
            }
        }
    }

    private static async Task FollowAsync(WeakReference<MemberAddresses> addresses, TimeProvider time, ILogger? logger)
    {
        while (await AskAsync(addresses, logger).ConfigureAwait(false))
        {
            await Task.Delay(MemberUrls.Interval, time).ConfigureAwait(false);
        }
    }

    // Returns whether a later question is useful.
    private static async Task<bool> AskAsync(WeakReference<MemberAddresses> addresses, ILogger? logger)
    {
        if (!addresses.TryGetTarget(out var self) || self._isDisposed)
        {
            return false;
        }

        foreach (var endpoint in self.ListAll())
        {
            var asking = self.AskAsync(endpoint);
            await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asking.IsCompletedSuccessfully)
            {
                // The application configures each new channel, and its code may throw any exception.
                var learning = self.LearnAsync(endpoint, asking);
                await learning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (learning.Exception?.InnerException is { } failure && logger is not null)
                {
                    Log.MembersNotLearned(logger, failure);
                }

                break;
            }
        }

        return true;
    }

    private async Task LearnAsync(StoreEndpoint asked, Task<AddressesResponse> answer) =>
        Learn(asked, (await answer.ConfigureAwait(false)).Urls);

    // A new cluster may answer at a configured address whose member has left.
    private IEnumerable<StoreEndpoint> ListAll() => Current.Union(given);

    private async Task<AddressesResponse> AskAsync(StoreEndpoint endpoint)
    {
        using var limit = new CancellationTokenSource(options.RequestTimeout, time);
        using var call = endpoint.Client.AddressesAsync(
            new AddressesRequest(), endpoint.OptionsFor(options.RequestTimeout, limit.Token));
        return await call.ResponseAsync.ConfigureAwait(false);
    }

    private StoreEndpoint Open(Uri url)
    {
        var address = url.GetLeftPart(UriPartial.Authority);
        if (!_learned.TryGetValue(address, out var known))
        {
            var channel = ChannelDefaults.Create(address, options.Channel);
            var client = new Groups.GroupsClient(channel);
            _learned[address] = known = (new(address, client, options.CreateHeaders()) { IsLearned = true }, channel);
        }

        return known.Endpoint;
    }
}
