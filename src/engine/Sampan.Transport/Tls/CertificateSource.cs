using System.Security.Cryptography;

namespace Sampan.Transport.Tls;

/// <summary>
/// The certificates for new connections. The files are read again when a connection begins, at most once per
/// <see cref="Interval"/>. If new files cannot be used, the earlier certificates remain in use. Any thread.
/// </summary>
internal sealed class CertificateSource
{
    /// <summary>The minimum time between two reads of the files.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // Guards the fields below, and the files are read while it is held.
    private readonly Lock _gate = new();
    private readonly TlsSettings _settings;
    private readonly TimeProvider _time;
    private readonly Action<string?> _onChanged;
    private CertificateSet _current;

    // Of the files that were read last, whether they can be used or not.
    private byte[] _hash = [];
    private string? _problem;
    private long _readAt;

    /// <summary>
    /// Reads the files. Throws <see cref="InvalidDataException"/> with a sentence if they cannot be used.
    /// </summary>
    /// <param name="settings">The files and rules.</param>
    /// <param name="time">The clock.</param>
    /// <param name="onChanged">
    /// Called after the files have changed: with null if they are used, or with the reason why the earlier ones remain
    /// in use.
    /// </param>
    public CertificateSource(TlsSettings settings, TimeProvider time, Action<string?> onChanged)
    {
        _settings = settings;
        _time = time;
        _onChanged = onChanged;
        _readAt = time.GetTimestamp();
        var contents = new TlsContents(settings);
        _hash = contents.Hash;
        _current = SetOf(contents);
    }

    /// <summary>
    /// Reads the certificates of a transport; null if it has none. Throws <see cref="ArgumentException"/> with a
    /// sentence if they cannot be used.
    /// </summary>
    public static CertificateSource? Open(
        PeerTransportOptions options, string? ownHost, TimeProvider time, IPeerEvents events)
    {
        var settings = options.Tls
            ?? (options.Certificates is { } files ? TlsSettings.Of(files, ownHost) : null);
        try
        {
            return settings is null ? null : new CertificateSource(settings, time, events.OnCertificatesChanged);
        }
        catch (InvalidDataException exception)
        {
            throw new ArgumentException(
                $"{nameof(options.Certificates)} cannot be used: {exception.Message}.", nameof(options), exception);
        }
    }

    /// <inheritdoc cref="TlsSettings.ChecksHosts"/>
    public bool ChecksHosts => _settings.ChecksHosts;

    /// <summary>The time, for the validity of certificates.</summary>
    public DateTimeOffset Now => _time.GetUtcNow();

    /// <summary>Whether the files could not be used when they were read last, so that a start would fail.</summary>
    public bool AreFilesRefused
    {
        get
        {
            lock (_gate)
            {
                return _problem is not null;
            }
        }
    }

    /// <summary>Returns the certificates for a new connection.</summary>
    public CertificateSet Current()
    {
        CertificateSet current;
        string? problem;
        lock (_gate)
        {
            if (_time.GetElapsedTime(_readAt) < Interval || !TryChange(out problem))
            {
                return _current;
            }

            current = _current;
        }

        _onChanged(problem);
        return current;
    }

    // Uses the files if they have changed. Returns whether there is something new to report.
    private bool TryChange(out string? problem)
    {
        _readAt = _time.GetTimestamp();
        var (lastHash, lastProblem) = (_hash, _problem);
        _hash = [];
        try
        {
            var contents = new TlsContents(_settings);
            _hash = contents.Hash;
            if (_hash.AsSpan().SequenceEqual(lastHash))
            {
                problem = lastProblem;
                return false;
            }

            _current = SetOf(contents);
            problem = _problem = null;
            return true;
        }
        catch (InvalidDataException exception)
        {
            problem = _problem = exception.Message;
            return !string.Equals(problem, lastProblem, StringComparison.Ordinal);
        }
    }

    private CertificateSet SetOf(TlsContents contents)
    {
        try
        {
            return new CertificateSet(_settings, contents, Now);
        }
        catch (CryptographicException exception)
        {
            // Some damage is found only when a certificate is used.
            throw Damaged(exception);
        }
        catch (PlatformNotSupportedException exception)
        {
            // The key uses an unknown curve.
            throw Damaged(exception);
        }
    }

    private InvalidDataException Damaged(Exception cause) => new(
        $"{string.Join(" or ", _settings.Certificates)} contains a damaged certificate, or one of an unsupported kind",
        cause);
}
