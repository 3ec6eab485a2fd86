using System.Net.Security;
using Sampan.Connections;

namespace Sampan;

/// <summary>The settings of an <see cref="EtcdConnection"/>.</summary>
public sealed record EtcdClientOptions
{
    private static readonly TimeSpan _sessionTtlMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _sessionTtlMax = TimeSpan.FromSeconds(300);
    private static readonly TimeSpan _requestTimeoutMax = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Client addresses of the cluster's members, such as <c>http://10.0.0.1:2379</c>; <c>host:port</c> suffices. An
    /// entry can contain several, separated by commas. One address works; with several, the connection survives the
    /// failure of a member. If the list is empty, <c>http://127.0.0.1:2379</c> is used.
    /// </summary>
    public IList<string> Endpoints { get; set; } = [];

    /// <summary>
    /// Whether the connection asks for the client URLs of all members, and also uses these when its member fails. It
    /// does so only if it reaches a member at a URL that the cluster advertises. The default is true.
    /// </summary>
    public bool LearnsMembers { get; set; } = true;

    /// <summary>
    /// The beginning of all keys that Sampan's packages use in the cluster. The default is <c>/sampan</c>.
    /// </summary>
    public string Root { get; set; } = "/sampan";

    /// <summary>The user, if the cluster requires one. It needs <see cref="Password"/>.</summary>
    public string? UserName { get; set; }

    /// <summary>The password of <see cref="UserName"/>.</summary>
    public string? Password { get; set; }

    /// <summary>A PEM file with the client's certificate. It needs <see cref="KeyFile"/>.</summary>
    public string? CertificateFile { get; set; }

    /// <summary>A PEM file with the private key of <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// A PEM file with the authorities that may issue the certificates of the members. Without it, the authorities of
    /// the system are trusted.
    /// </summary>
    public string? TrustedCaFile { get; set; }

    /// <summary>
    /// The settings of TLS, for certificates that are not in files. They replace <see cref="CertificateFile"/>,
    /// <see cref="KeyFile"/> and <see cref="TrustedCaFile"/>.
    /// </summary>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>
    /// How long the keys of a session stay after its process has crashed: 5 to 300 seconds. The default is 15 seconds.
    /// </summary>
    public TimeSpan SessionTtl { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a failed request is repeated. Each endpoint is tried at least once. The default is 10 seconds.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether a file for TLS is given. Then endpoints without a scheme use https.</summary>
    internal bool HasTlsFile => CertificateFile is not null || KeyFile is not null || TrustedCaFile is not null;

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        var addresses = EndpointAddress.AllOf(this);
        if (HasTlsFile && !addresses.Any(address => address.Scheme is "https"))
        {
            var setting = TrustedCaFile is not null ? nameof(TrustedCaFile) : nameof(CertificateFile);
            throw Wrong(setting, "given, but no endpoint uses TLS; write the endpoints with https://.");
        }

        if (Root.Length < 2 || Root[0] != '/' || Root[^1] == '/')
        {
            throw Wrong(nameof(Root), $"\"{Root}\"; it must begin with a slash and not end with one, as in /sampan.");
        }

        if (Tls is not null && HasTlsFile)
        {
            throw Wrong(nameof(Tls), "given together with files of certificates; give only one of them.");
        }

        Together((nameof(UserName), UserName), (nameof(Password), Password));
        Together((nameof(CertificateFile), CertificateFile), (nameof(KeyFile), KeyFile));
        if (SessionTtl < _sessionTtlMin || SessionTtl > _sessionTtlMax)
        {
            throw Wrong(nameof(SessionTtl), $"\"{SessionTtl}\"; it must be from {_sessionTtlMin} to {_sessionTtlMax}.");
        }

        if (RequestTimeout < TimeSpan.Zero || RequestTimeout > _requestTimeoutMax)
        {
            throw Wrong(
                nameof(RequestTimeout),
                $"\"{RequestTimeout}\"; it must be at least 0 and at most {_requestTimeoutMax}.");
        }
    }

    /// <summary>Whether a connection with the other settings can be used instead.</summary>
    internal bool IsSameAs(EtcdClientOptions other) =>
        Endpoints.SequenceEqual(other.Endpoints, StringComparer.Ordinal)
        && this with { Endpoints = other.Endpoints } == other;

    /// <summary>Creates the exception for a wrong setting.</summary>
    internal static ArgumentException Wrong(string setting, string problem) =>
        new($"{setting} is {problem}", setting);

    private static void Together((string Name, string? Value) first, (string Name, string? Value) second)
    {
        if (first.Value is null != second.Value is null)
        {
            var (given, missing) = first.Value is null ? (second, first) : (first, second);
            throw Wrong(missing.Name, $"missing; {given.Name} needs it.");
        }
    }
}
