using System.Globalization;
using Microsoft.Extensions.Logging;
using Sampan.Server.Health;
using Sampan.Transport.Tls;

namespace Sampan.Server.Stores;

/// <summary>
/// Notices new certificate files also without new connections. Reports files that cannot be used, and certificates that
/// expire soon, including those of authorities.
/// </summary>
internal sealed class CertificateWarnings
{
    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The code of the problem that a member could not start with its files.</summary>
    public const string Unusable = "certificate_unusable";

    private const int LifetimeParts = 5;

    private static readonly TimeSpan _warningTime = TimeSpan.FromDays(14);
    private static readonly TimeSpan _pause = TimeSpan.FromDays(1);

    private readonly IReadOnlyList<(string Whose, CertificateSource Source)> _watched;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private DateTimeOffset _warnedAt;

    // The result of the last check. Reading the files again could block on a disk that hangs.
    private volatile Findings _found = new([], [], []);

    /// <summary>Creates a watch for the certificates of clients and of members; both can be null.</summary>
    public CertificateWarnings(
        CertificateSource? clients, CertificateSource? members, TimeProvider time, ILogger logger)
    {
        _watched = [.. Named("clients", clients), .. Named("members", members)];
        _time = time;
        _logger = logger;
    }

    /// <summary>When the first certificate of each port expires.</summary>
    public IEnumerable<(string Whose, DateTimeOffset End)> Ends =>
        _watched.Select(one => (one.Whose, one.Source.Current().Validities[0].End));

    /// <summary>Runs all checks once.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        var now = _time.GetUtcNow();
        var expiring = FindExpiring();

        // A renewal replaces the files one after the other, so a single check proves nothing.
        string[] refused = [.. _watched.Where(one => one.Source.AreFilesRefused).Select(one => one.Whose)];
        _found = new(expiring, refused, [.. refused.Intersect(_found.Refused, StringComparer.Ordinal)]);
        if (expiring.Count > 0 && now - _warnedAt >= _pause)
        {
            _warnedAt = now;
            foreach (var (whose, period) in expiring)
            {
                Log.CertificateEnds(_logger, period.Authority is { } name ? $"{whose} (CA {name})" : whose, period.End);
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the findings of the last check as problems of the member with this name.</summary>
    public IEnumerable<Problem> FindProblems(string name) =>
    [
        .. _found.Expiring.OrderBy(one => one.Period.End).Select(one => Describe(name, one.Whose, one.Period)),
        .. _found.RefusedTwice.Select(whose => new Problem(
            Unusable,
            Severity.Warning,
            name,
            $"Member {name} cannot use its new TLS files for {whose}. It keeps the previous ones, but could not start.",
            "Correct the files before you restart it. Its log has the reason.")),
    ];

    private static Problem Describe(string name, string whose, CertificateValidity period)
    {
        var what = period.Authority is { } authority ? $"CA certificate {authority}" : "certificate";
        var end = period.End.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
        return new(
            "certificate",
            Severity.Warning,
            name,
            $"The {what} of {name} for {whose} expires at {end} UTC.",
            period.Authority is null
                ? "Replace its files. No restart is needed."
                : "Replace the CA on all members and clients, or remove it if it is unused. No restart is needed.");
    }

    private List<(string Whose, CertificateValidity Period)> FindExpiring()
    {
        var now = _time.GetUtcNow();

        // Certificates that live only some days are replaced shortly before they expire.
        return
        [
            .. from one in _watched
               let period = one.Source.Current().Validities.FirstOrDefault(period =>
                   period.End - now < _warningTime && period.End - now < (period.End - period.Begin) / LifetimeParts)
               where period is not null
               select (one.Whose, period),
        ];
    }

    private static IEnumerable<(string Whose, CertificateSource Source)> Named(
        string whose, CertificateSource? source) => source is null ? [] : [(whose, source)];

    private sealed record Findings(
        List<(string Whose, CertificateValidity Period)> Expiring, string[] Refused, string[] RefusedTwice);
}
