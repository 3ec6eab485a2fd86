using System.Globalization;
using Microsoft.Extensions.Logging;
using Sampan.Server.Health;
using Sampan.Transport.Tls;

namespace Sampan.Server.Stores;

/// <summary>
/// Notices new certificate files also without new connections, and warns once a day when a certificate expires soon.
/// </summary>
internal sealed class CertificateWarnings
{
    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private const int LifetimeParts = 5;

    private static readonly TimeSpan _warningTime = TimeSpan.FromDays(14);
    private static readonly TimeSpan _pause = TimeSpan.FromDays(1);

    private readonly IReadOnlyList<(string Whose, CertificateSource Source)> _watched;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private DateTimeOffset _warnedAt;

    // The result of the last check. Reading the files again could block on a disk that hangs.
    private volatile IReadOnlyList<(string Whose, DateTimeOffset End)> _expiring = [];

    /// <summary>Creates a watch for the certificates of clients and of members; both can be null.</summary>
    public CertificateWarnings(
        CertificateSource? clients, CertificateSource? members, TimeProvider time, ILogger logger)
    {
        _watched = [.. Named("clients", clients), .. Named("members", members)];
        _time = time;
        _logger = logger;
    }

    /// <summary>When the certificates in use expire.</summary>
    public IEnumerable<(string Whose, DateTimeOffset End)> Ends =>
        _watched.Select(one => (one.Whose, one.Source.Current().End));

    /// <summary>Runs all checks once.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        var now = _time.GetUtcNow();
        var expiring = FindExpiring();
        _expiring = expiring;
        if (expiring.Count > 0 && now - _warnedAt >= _pause)
        {
            _warnedAt = now;
            foreach (var (whose, end) in expiring)
            {
                Log.CertificateEnds(_logger, whose, end);
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the certificates that expire soon as problems of the member with this name.</summary>
    public IEnumerable<Problem> FindProblems(string name) => _expiring.OrderBy(one => one.End).Select(
        one => new Problem(
            "certificate",
            Severity.Warning,
            name,
            string.Create(
                CultureInfo.InvariantCulture,
                $"The certificate of {name} for {one.Whose} expires at {one.End.UtcDateTime:yyyy-MM-dd HH:mm} UTC."),
            "Replace its files. No restart is needed."));

    /// <summary>Returns the certificates in use that expire soon.</summary>
    public IReadOnlyList<(string Whose, DateTimeOffset End)> FindExpiring()
    {
        var now = _time.GetUtcNow();
        var expiring = new List<(string Whose, DateTimeOffset End)>();
        foreach (var (whose, source) in _watched)
        {
            // Certificates that live only some days are replaced shortly before they expire.
            var current = source.Current();
            var part = (current.End - current.Begin) / LifetimeParts;
            if (current.End - now < (part < _warningTime ? part : _warningTime))
            {
                expiring.Add((whose, current.End));
            }
        }

        return expiring;
    }

    private static IEnumerable<(string Whose, CertificateSource Source)> Named(
        string whose, CertificateSource? source) => source is null ? [] : [(whose, source)];
}
