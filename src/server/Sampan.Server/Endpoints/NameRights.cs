using Microsoft.AspNetCore.Http;
using Sampan.Base;
using Sampan.Etcd.Users;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Endpoints;

/// <summary>Decides whether a plain HTTP request may see the names of topics and consumer groups. Any thread.</summary>
internal sealed class NameRights(MemberCore member, EtcdPart etcd) : IDisposable
{
    private static readonly KeyRange[] _names =
        [KeyRange.Prefix("/sampan/topics/"u8.ToArray()), KeyRange.Prefix("/sampan/consumers/"u8.ToArray())];

    private readonly HttpReaders _readers =
        new(etcd.Options, etcd.Observers.Users, etcd.Audit, member.Options.AreCertificatesUsers, member.Time);

    /// <summary>Returns what hides the names from this request; null if it may see them.</summary>
    public async ValueTask<HiddenNames?> FindHiddenAsync(HttpContext http) =>
        await _readers.MayReadAsync(http, _names).ConfigureAwait(false)
            ? null
            : new HiddenNames(etcd.Observers.Users.Current.TokenKey);

    /// <inheritdoc/>
    public void Dispose() => _readers.Dispose();
}
