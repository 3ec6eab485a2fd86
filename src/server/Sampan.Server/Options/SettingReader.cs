using System.Globalization;
using System.Net;
using Sampan.Base;
using Sampan.Grpc;
using Sampan.Transport.Tls;

namespace Sampan.Server.Options;

/// <summary>
/// Parses single settings. All methods throw <see cref="SettingException"/> for a value that is not allowed.
/// </summary>
internal sealed class SettingReader
{
    private static readonly TimeSpan _longest = TimeSpan.FromDays(30);

    private readonly Settings _settings;

    /// <summary>Creates a reader of these settings.</summary>
    public SettingReader(Settings settings) => _settings = settings;

    /// <summary>Parses an integer.</summary>
    public long Number(string name, long least, long most)
    {
        var isNumber = long.TryParse(
            _settings[name], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number);
        return InRange(name, isNumber ? number : null, least, most, string.Empty);
    }

    /// <summary>Parses a number of bytes, or a size with a unit.</summary>
    public long Bytes(string name, long least, long most) =>
        InRange(name, Quantities.ParseBytes(_settings[name]), least, most, " (bytes), or a size such as 8MiB");

    /// <summary>Parses a limit in bytes per second, which is 0 for none.</summary>
    public long Bandwidth(string name) => Quantities.ParseBytes(_settings[name]) is { } bytes and (0 or >= 64 * 1024)
        ? bytes
        : throw _settings.Wrong(name, "a size of at least 64KiB, or 0 for no limit");

    /// <summary>Parses a number of milliseconds, or a duration with a unit.</summary>
    public long Milliseconds(string name, long least, long most)
    {
        var count = Quantities.ParseCount(_settings[name], TimeSpan.FromMilliseconds(1));
        return InRange(name, count, least, most, " (milliseconds), or a time such as 2s");
    }

    /// <summary>Parses a number of seconds, or a duration with a unit.</summary>
    public long Seconds(string name, long least, long most)
    {
        var count = Quantities.ParseCount(_settings[name], TimeSpan.FromSeconds(1));
        return InRange(name, count, least, most, " (seconds), or a time such as 5m");
    }

    /// <summary>Parses a switch, with the values that etcd accepts.</summary>
    public bool Switch(string name) => _settings[name].ToUpperInvariant() switch
    {
        "TRUE" or "T" or "1" or "YES" or "ON" => true,
        "FALSE" or "F" or "0" or "NO" or "OFF" => false,
        _ => throw _settings.Wrong(name, "true or false"),
    };

    /// <summary>Parses a list that can be empty.</summary>
    public List<string> List(string name) => [.. Split(_settings[name])];

    /// <summary>Returns the file that a setting names; null if it is not given.</summary>
    public TlsFile? File(string name) =>
        !_settings.IsGiven(name) ? null
        : _settings[name].Contains('\0', StringComparison.Ordinal) ? throw _settings.Wrong(name, "the path of a file")
        : new TlsFile(_settings[name], _settings.SourceOf(name));

    /// <summary>
    /// Parses a duration as etcd does: numbers with units, such as <c>1h30m</c>. In etcd's files, a number without a
    /// unit means nanoseconds. 0 stands for the default.
    /// </summary>
    public TimeSpan Duration(string name, TimeSpan least) =>
        TryParseDuration(_settings[name], out var duration)
            && (duration == TimeSpan.Zero || (duration >= least && duration <= _longest))
            ? duration
            : throw _settings.Wrong(name, $"a time such as 30s, 10m or 1h, from {least.TotalMilliseconds}ms to 720h");

    /// <summary>Parses a list of at least one URL.</summary>
    public List<Uri> Urls(string name)
    {
        var urls = new List<Uri>();
        foreach (var part in Split(_settings[name]))
        {
            urls.Add(Url(part) ?? throw _settings.Wrong(
                name, $"URLs like {ExampleOf(name)}, separated by commas"));
        }

        return urls.Count > 0 ? urls : throw _settings.Wrong(name, "at least one URL");
    }

    /// <summary>Parses a list of origins of web pages, as browsers send them. It can be empty.</summary>
    public string[] Origins(string name) =>
    [
        .. Split(_settings[name]).Select(part =>
            string.Equals(part, JsonGateway.AnyOrigin, StringComparison.Ordinal) ? part
            : Uri.TryCreate(part, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
                && string.Equals(url.PathAndQuery, "/", StringComparison.Ordinal) && url.Host.Length > 0
                ? url.GetLeftPart(UriPartial.Authority)
                : throw _settings.Wrong(name, "* or origins like https://admin.example.com, separated by commas")),
    ];

    // A listen URL needs an IP address of this machine. Other URLs may contain a host name.
    private static string ExampleOf(string name) =>
        name.StartsWith("listen-", StringComparison.Ordinal) ? "http://10.0.0.1:2379" : "http://host:2379";

    /// <summary>Parses exactly one URL.</summary>
    public Uri SingleUrl(string name) => Urls(name) is [var url] ? url : throw _settings.Wrong(name, "exactly one URL");

    /// <summary>Returns the address at which to listen for a URL.</summary>
    public IPEndPoint Endpoint(string name, Uri url) => AddressOf(url) is { } address
        ? new IPEndPoint(address, url.Port)
        : throw _settings.Wrong(name, "URLs with an IP address of this machine, 0.0.0.0 or localhost");

    /// <summary>Returns the addresses at which to listen for a list of at least one URL.</summary>
    public List<IPEndPoint> Endpoints(string name)
    {
        var endpoints = Urls(name).ConvertAll(url => Endpoint(name, url));
        return endpoints.Where((one, i) => endpoints.FindIndex(other => AreSame(other, one)) < i).Any()
            ? throw _settings.Wrong(name, "a list without duplicate addresses")
            : endpoints;
    }

    /// <summary>Parses a list of members like <c>a=http://host:2380,b=http://host2:2380</c>.</summary>
    public List<ClusterMember> Members(string name, string token)
    {
        var members = new List<ClusterMember>();
        foreach (var part in Split(_settings[name]))
        {
            var at = part.IndexOf('=', StringComparison.Ordinal);
            if (at <= 0 || Url(part[(at + 1)..]) is not { } url)
            {
                throw _settings.Wrong(name, "a list like a=http://host:2380,b=http://host2:2380");
            }

            var member = ClusterMember.Of(part[..at], url, token);
            if (members.Exists(other =>
                other.Id == member.Id || string.Equals(other.Name, member.Name, StringComparison.Ordinal)))
            {
                throw _settings.Wrong(name, $"a list of different names and URLs ('{part}' occurs twice)");
            }

            members.Add(member);
        }

        return members;
    }

    /// <summary>
    /// Whether a URL contains a wildcard address, such as 0.0.0.0. Other machines cannot connect to it.
    /// </summary>
    public static bool IsWildcard(Uri url) => AddressOf(url) is { } address && IsWildcard(address);

    /// <summary>Whether two endpoints conflict, so that the process cannot listen at both.</summary>
    public static bool AreSame(IPEndPoint one, IPEndPoint other) => one.Port == other.Port
        && (one.Address.Equals(other.Address) || IsWildcard(one.Address) || IsWildcard(other.Address));

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static IPAddress? AddressOf(Uri url)
    {
        var host = UrlHost.Of(url);
        return string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
            : IPAddress.TryParse(host, out var address) ? address
            : null;
    }

    /// <summary>Parses a duration. As in etcd's files, a number without a unit means nanoseconds.</summary>
    internal static bool TryParseDuration(string text, out TimeSpan duration)
    {
        var parsed = Quantities.ParseDuration(text) ?? Quantities.ParseDuration($"{text}ns");
        duration = parsed.GetValueOrDefault();
        return parsed >= TimeSpan.Zero;
    }

    private long InRange(string name, long? parsed, long least, long most, string unit) =>
        parsed is { } number && number >= least && number <= most
            ? number
            : throw _settings.Wrong(
                name, $"a number from {least}{(most == long.MaxValue ? null : $" to {most}")}{unit}");

    private static string[] Split(string list) =>
        list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    // Accepts only a scheme, a host and an explicit port.
    private static Uri? Url(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url.Scheme is "http" or "https"
        && url.Host.Length > 0 && url.Port > 0 && url.UserInfo.Length == 0 && url.Fragment.Length == 0
        && string.Equals(url.PathAndQuery, "/", StringComparison.Ordinal)
        && (!url.IsDefaultPort || text.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal))
            ? url
            : null;
}
