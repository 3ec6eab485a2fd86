using System.Text;
using Grpc.Core;
using Grpc.Net.Client;

namespace Sampan;

/// <summary>The settings of a <see cref="SampanClient"/>.</summary>
public sealed record SampanClientOptions
{
    private static readonly TimeSpan _timeoutMax = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Where stores serve the endpoint of <c>MapSampan</c>, such as <c>http://10.0.0.1:8080</c>. One address suffices;
    /// with several, the client works while one of them can be reached. The address of a load balancer is also
    /// possible. Without TLS, Kestrel needs a port of its own with <c>HttpProtocols.Http2</c> for gRPC.
    /// </summary>
    public IList<string> Addresses { get; set; } = [];

    /// <summary>
    /// Whether the key-value store's client asks <c>sampan server</c> for the client URLs of all members, and uses them
    /// when none of the <see cref="Addresses"/> works. An address must be a URL that its member advertises. The default
    /// is true.
    /// </summary>
    public bool LearnsMembers { get; set; } = true;

    /// <summary>
    /// How long a command or a read may take, with all its repetitions. The default is 5 seconds. Before that, a write
    /// of keys can wait as long behind the client's other writes, and then fails with the code <c>Busy</c>.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The user for <c>sampan server</c>, if etcd's users are enabled there. Without TLS, the password can be read in
    /// the network. Programs with <c>MapSampan</c> decide themselves which credentials they accept.
    /// </summary>
    public string? UserName { get; set; }

    /// <summary>The password of <see cref="UserName"/>.</summary>
    public string? Password { get; set; }

    /// <summary>
    /// Configures the channel to each address, like that of any gRPC client: credentials, the HTTP handler with its
    /// certificates, message sizes. Without a handler of its own, a channel connects directly, never by a proxy.
    /// </summary>
    public Action<GrpcChannelOptions>? Channel { get; set; }

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        if (Addresses.Count == 0)
        {
            throw Wrong(nameof(Addresses), "empty; name the gRPC endpoint of a store, such as http://10.0.0.1:8080.");
        }

        for (var i = 0; i < Addresses.Count; i++)
        {
            var address = Addresses[i];
            if (!Uri.TryCreate(address, UriKind.Absolute, out var url)
                || url.Scheme is not ("http" or "https") || url.Host.Length == 0 || url.PathAndQuery is not "/")
            {
                throw Wrong($"Addresses:{i}", $"\"{address}\"; it must be an address like http://10.0.0.1:8080.");
            }

            if (Addresses.IndexOf(address) < i)
            {
                throw Wrong($"Addresses:{i}", $"\"{address}\"; each address can be listed only once.");
            }
        }

        if (RequestTimeout <= TimeSpan.Zero || RequestTimeout > _timeoutMax)
        {
            throw Wrong(
                nameof(RequestTimeout), $"\"{RequestTimeout}\"; it must be above 0 and at most {_timeoutMax}.");
        }

        if (UserName is null != Password is null || UserName?.Length == 0 || UserName?.Contains(':') == true)
        {
            throw Wrong(
                nameof(UserName), $"\"{UserName}\"; it must be a name without a colon, and needs a Password.");
        }
    }

    /// <summary>The headers of each call; null for none.</summary>
    internal Metadata? CreateHeaders() => UserName is null ? null : new Metadata
    {
        { "authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{UserName}:{Password}"))}" },
    };

    private static ArgumentException Wrong(string setting, string problem) =>
        new($"{setting} is {problem}", setting);
}
