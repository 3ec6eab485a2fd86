using Grpc.Core;
using Sampan.Base;
using Sampan.Protocol.Etcd;

namespace Sampan.Connections;

/// <summary>Adds the cluster's present members to the endpoints of a connection. Any thread.</summary>
/// <remarks><see cref="MemberUrls"/> decides which addresses are used.</remarks>
internal sealed class MemberLearning(EtcdConnection connection, Login login)
{
    /// <summary>The shortest time between two updates. A short-lived connection makes none.</summary>
    public static readonly TimeSpan Interval = MemberUrls.Interval;

    // Guards changes of _askedAt and Updating.
    private readonly Lock _gate = new();
    private long _askedAt = connection.Time.GetTimestamp();

    /// <summary>The last update.</summary>
    public Task Updating { get; private set; } = Task.CompletedTask;

    /// <summary>Begins an update if one is due. Sessions and watches get answers often, so it needs no timer.</summary>
    public void OnAnswer(Endpoint endpoint)
    {
        lock (_gate)
        {
            if (Updating.IsCompleted && connection.Time.GetElapsedTime(_askedAt) >= Interval)
            {
                _askedAt = connection.Time.GetTimestamp();
                Updating = UpdateAsync(endpoint);
            }
        }
    }

    private async Task UpdateAsync(Endpoint asked)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (await TryListAsync(asked, mayLogIn: true).ConfigureAwait(false) is not { } list)
        {
            return;
        }

        var listed = list.Members.Where(member => !member.IsLearner).SelectMany(member => member.ClientURLs);
        if (MemberUrls.Select(asked.Address, listed) is not { } members)
        {
            return;
        }

        // An address behind a firewall would delay each change of the member by a timeout.
        var usable = new List<Uri>();
        foreach (var url in members.Where(url => !MemberUrls.Contain(connection.Addresses, url)))
        {
            if (connection.Endpoints.Addresses.Contains(url) || await IsMemberAsync(url, list).ConfigureAwait(false))
            {
                usable.Add(url);
            }
        }

        connection.Endpoints.SetLearned(usable);
    }

    private async Task<bool> IsMemberAsync(Uri url, MemberListResponse list)
    {
        using var endpoint = new Endpoint(url, connection.Tls);
        return await TryListAsync(endpoint, mayLogIn: false).ConfigureAwait(false) is { } own
            && own.Header?.ClusterId == list.Header?.ClusterId;
    }

    private async Task<MemberListResponse?> TryListAsync(Endpoint endpoint, bool mayLogIn)
    {
        try
        {
            return await connection.AttemptAsync(
                endpoint,
                (_, options) => EtcdConnection.UnaryAsync(endpoint, options, EtcdMethods.MemberList, new()),
                CallLimits.Once.Attempt,
                CancellationToken.None).ConfigureAwait(false);
        }
        catch (RpcException exception) when (mayLogIn && CallFailure.NeedsLogin(exception) && login.TryRenew())
        {
            // A watch outlasts its token, and an application that only watches makes no other call.
            return await TryListAsync(endpoint, mayLogIn: false).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            return null;
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }
}
