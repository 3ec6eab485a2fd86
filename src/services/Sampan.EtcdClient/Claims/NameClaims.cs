using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Sampan.Base;
using Sampan.Connections;

namespace Sampan.Claims;

/// <summary>
/// Claims the names that an application uses. The leader of the cluster grants those that are free. While
/// authentication is off, the claims remain, and the member that enables it grants them. Any thread.
/// </summary>
internal sealed class NameClaims(EtcdConnection cluster, NameScope scope)
{
    // The leader looks for claims every two seconds, and does not answer those that it refuses.
    private static readonly TimeSpan _grantTime = TimeSpan.FromSeconds(15);

    /// <summary>Whether the application can have a user. Without one, it claims nothing.</summary>
    public bool HasUser => !string.IsNullOrEmpty(cluster.Options.UserName)
        || !string.IsNullOrEmpty(cluster.Options.CertificateFile) || cluster.Options.Tls is not null;

    // Null if a callback selects the certificate.
    private string? User => cluster.Options.UserName is { Length: > 0 } name ? name
        : cluster.Tls.ClientCertificateContext?.TargetCertificate
            .GetNameInfo(X509NameType.SimpleName, forIssuer: false);

    // An application that only calls AddEtcdClient does not know under which name it was granted.
    private string? Claimant => scope.Service ?? (User is { } user ? DeclaredName.ClaimantOf(user) : null);

    /// <summary>Claims one name, and returns whether it is allowed.</summary>
    /// <exception cref="EtcdException">The cluster refused the user, or did not answer.</exception>
    public async Task<bool> TryClaimAsync(DeclaredName name, CancellationToken stop)
    {
        if (!HasUser)
        {
            return true;
        }

        var denied = await FindDeniedAsync([name], stop).ConfigureAwait(false);
        return (await ClaimAsync([name], denied, stop).ConfigureAwait(false)).Count == 0;
    }

    /// <summary>Claims names, and returns when all are allowed.</summary>
    /// <param name="names">The names.</param>
    /// <param name="denied">Their result of <see cref="FindDeniedAsync"/>.</param>
    /// <param name="stop">Ends the wait.</param>
    /// <exception cref="EtcdException">A name was not granted, or the cluster did not answer.</exception>
    public async Task RequireAsync(IEnumerable<DeclaredName> names, List<DeclaredName> denied, CancellationToken stop)
    {
        var refused = await ClaimAsync(names, denied, stop).ConfigureAwait(false);
        if (refused.Count > 0)
        {
            throw RefusalOf(refused);
        }
    }

    /// <summary>Returns the names that the user may not use.</summary>
    public async Task<List<DeclaredName>> FindDeniedAsync(IEnumerable<DeclaredName> wanted, CancellationToken stop)
    {
        var denied = new List<DeclaredName>();
        foreach (var name in wanted)
        {
            // The leader grants one prefix at a time, and can fail in between.
            if (await CountAllowedAsync(name, stop).ConfigureAwait(false) < name.PrefixesIn(cluster.Root).Length)
            {
                denied.Add(name);
            }
        }

        return denied;
    }

    /// <summary>Returns the error for names that were not granted.</summary>
    public EtcdException RefusalOf(List<DeclaredName> refused) => new(
        $"The user of this application may not use the {refused[0].Kind} {refused[0].Name}. A cluster grants it by "
        + "itself only if no other role has it, and it has no stored data. If it belongs to this application, run "
        + $"`{CommandFor(refused)}`.",
        StatusCode.PermissionDenied);

    /// <summary>Returns the command that grants names to this user, in this environment.</summary>
    public string CommandFor(IEnumerable<DeclaredName> names)
    {
        var service = scope.Service ?? User ?? "SERVICE";
        List<string> words = ["sampan grant", service, .. names.Select(name => $"--{name.Kind} {name.Name}")];
        if (scope.Root is not NameScope.DefaultRoot)
        {
            words.Add($"--root {scope.Root}");
        }

        if (scope.TopicPrefix.Length > 0)
        {
            words.Add($"--topic-prefix {scope.TopicPrefix}");
        }

        if (!string.Equals(User, service, StringComparison.Ordinal))
        {
            words.Add($"--to {User ?? "USER"}");
        }

        return string.Join(' ', words);
    }

    // Returns the names that are still denied.
    private async Task<List<DeclaredName>> ClaimAsync(
        IEnumerable<DeclaredName> names, List<DeclaredName> denied, CancellationToken stop)
    {
        if (denied.Count == 0)
        {
            // Without a login, the names may be allowed only because authentication is off.
            if (!cluster.IsLoggedIn)
            {
                await TryWriteAsync(names, lease: 0, stop).ConfigureAwait(false);
            }

            return denied;
        }

        var lease = await cluster.GrantLeaseAsync(_grantTime, stop).ConfigureAwait(false);
        if (!await TryWriteAsync(denied, lease, stop).ConfigureAwait(false))
        {
            return await FindUnusableAsync(denied, stop).ConfigureAwait(false);
        }

        var begun = cluster.Time.GetTimestamp();
        var delay = new RetryDelay(cluster.Time);
        while (denied.Count > 0 && cluster.Time.GetElapsedTime(begun) < _grantTime)
        {
            await delay.WaitAsync(stop).ConfigureAwait(false);
            denied = await FindDeniedAsync(denied, stop).ConfigureAwait(false);
        }

        return denied;
    }

    // A role that was written by hand can allow only the keys that its application uses, such as jobs without history.
    private async Task<List<DeclaredName>> FindUnusableAsync(List<DeclaredName> denied, CancellationToken stop)
    {
        var unusable = new List<DeclaredName>();
        foreach (var name in denied)
        {
            if (await CountAllowedAsync(name, stop).ConfigureAwait(false) == 0)
            {
                unusable.Add(name);
            }
        }

        return unusable;
    }

    private async Task<int> CountAllowedAsync(DeclaredName name, CancellationToken stop)
    {
        var allowed = 0;
        foreach (var prefix in name.PrefixesIn(cluster.Root))
        {
            try
            {
                await cluster.ReadAsync(EtcdRange.Key(prefix), stop).ConfigureAwait(false);
                allowed++;
            }
            catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
            {
                // The prefix does not count.
            }
        }

        return allowed;
    }

    // Returns false if the application cannot claim, as with a role that was written by hand.
    private async Task<bool> TryWriteAsync(IEnumerable<DeclaredName> names, long lease, CancellationToken stop)
    {
        if (Claimant is not { } claimant)
        {
            return false;
        }

        try
        {
            foreach (var key in names.Select(name => name.ClaimOf(cluster.Root, claimant)))
            {
                // Another instance can have written the key, with a lease that ends earlier.
                var found = (await cluster.ReadAsync(EtcdRange.Key(key), stop).ConfigureAwait(false)).Find(key);
                if (found?.Lease != lease)
                {
                    var claim = new EtcdTransaction().Put(key, string.Empty, found?.ModRevision ?? 0, lease);
                    await cluster.CommitAsync(claim, stop).ConfigureAwait(false);
                }
            }

            return true;
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
        {
            return false;
        }
    }
}
