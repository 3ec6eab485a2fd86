using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Model;

namespace Sampan.Transport.Streams;

/// <summary>
/// The known addresses of a store, and when this store connects to it. Both stores of a pair may open the connection.
/// The one with the larger ID waits longer, so that normally only one does.
/// </summary>
internal sealed class DialSchedule
{
    // After the loss of a connection: the number of attempts that follow it quickly. A process that ends may close its
    // connections shortly before its listening socket, so the first attempt can still succeed and then fail.
    private const int QuickAttempts = 4;

    private static readonly TimeSpan _quickPause = TimeSpan.FromMilliseconds(2);

    // Guards the fields below, and is signaled when they change.
    private readonly object _gate = new();
    private readonly TimeProvider _time;
    private readonly PeerTransportOptions _options;
    private readonly TimeSpan _patience;
    private StoreAddress? _configured;
    private StoreAddress[] _reported = [];

    // All addresses, the newest first, without duplicates.
    private StoreAddress[] _addresses = [];
    private int _next;

    // Whether an attempt has begun, and whether the configured address is forgotten after the first one.
    private bool _wasTried;
    private bool _isTriedOnce;

    // Whether the addresses have changed since the last attempt began.
    private bool _isChanged;
    private int _accepted;

    // How many quick attempts are left, and when they were last granted.
    private int _quick;
    private long? _quickAt;

    // How many of the last attempts the operating system refused in sequence.
    private int _refused;
    private TimeSpan _delay;
    private TimeSpan _pause;
    private long _pausedAt;
    private bool _isStopped;

    /// <summary>Creates a schedule without addresses.</summary>
    public DialSchedule(StoreId store, PeerTransportOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _patience = options.Store.CompareTo(store) < 0 ? TimeSpan.Zero : options.RedialMin;
        _delay = options.RedialMin;
        _pause = _patience;
        _pausedAt = time.GetTimestamp();
    }

    /// <summary>
    /// Sets the address from the settings; null if they no longer name the store. An address is tried once before it is
    /// removed, because both stores may have been recovered separately: the refusal tells it to both.
    /// </summary>
    public void Configure(StoreAddress? address)
    {
        lock (_gate)
        {
            _isTriedOnce = address is null && !_wasTried;
            if (!_isTriedOnce && _configured != address)
            {
                _configured = address;
                Adopt(address is { } newest ? [newest, .. _reported] : _reported);
            }
        }
    }

    /// <summary>Sets the addresses that the store and its groups report, the newest first.</summary>
    public void Report(StoreAddress[] addresses)
    {
        lock (_gate)
        {
            if (!_reported.AsSpan().SequenceEqual(addresses))
            {
                _reported = addresses;
                Adopt(_configured is { } oldest ? [.. addresses, oldest] : addresses);
            }
        }
    }

    /// <summary>Whether an address is known.</summary>
    public bool HasAddress => Addresses.Count > 0;

    /// <summary>The known addresses.</summary>
    public IReadOnlyList<StoreAddress> Addresses
    {
        get
        {
            lock (_gate)
            {
                return _addresses;
            }
        }
    }

    /// <summary>The other store has opened a connection, and this one accepts it.</summary>
    public void BeginAccepted()
    {
        lock (_gate)
        {
            _accepted++;
        }
    }

    /// <summary>
    /// Such a connection was closed. This store waits for this time before it opens one, unless it was lost.
    /// </summary>
    public void EndAccepted(TimeSpan delay)
    {
        lock (_gate)
        {
            _accepted--;
            if (!TryPauseShortly())
            {
                Pause(delay + _patience);
            }
        }
    }

    /// <summary>
    /// The open connection was lost, and this store did not close it. The next attempts follow at once, to learn
    /// whether the other process has ended. If connections are lost often, only the first loss has this effect.
    /// </summary>
    public void Lost()
    {
        lock (_gate)
        {
            if (_quickAt is not { } at || _time.GetElapsedTime(at) >= _options.RedialMax)
            {
                _quick = QuickAttempts;
                _quickAt = _time.GetTimestamp();
            }
        }
    }

    /// <summary>Whether a connection that the other store opened is open, or is being opened.</summary>
    public bool HasAccepted
    {
        get
        {
            lock (_gate)
            {
                return _accepted > 0;
            }
        }
    }

    /// <summary>
    /// Waits until this store should connect, and returns the address. Returns false if the transport stops.
    /// </summary>
    public bool Wait([NotNullWhen(true)] out StoreAddress? address)
    {
        lock (_gate)
        {
            while (!_isStopped)
            {
                var left = _pause - _time.GetElapsedTime(_pausedAt);
                if (_accepted > 0 || _addresses.Length == 0)
                {
                    Monitor.Wait(_gate);
                }
                else if (left > TimeSpan.Zero)
                {
                    Monitor.Wait(_gate, left + TimeSpan.FromMilliseconds(1));
                }
                else
                {
                    _isChanged = false;
                    _wasTried = true;
                    address = _addresses[_next % _addresses.Length];
                    return true;
                }
            }

            address = null;
            return false;
        }
    }

    /// <summary>
    /// An attempt ended: without a connection, or because the connection was lost. After a failure, the next address is
    /// tried, later each time.
    /// </summary>
    public void Ended(bool wasOpen, Func<TimeSpan, TimeSpan> jitter, bool isFenced)
    {
        lock (_gate)
        {
            if (_isTriedOnce)
            {
                Configure(null);
            }

            _quick = isFenced ? 0 : _quick;
            if (_isChanged && !isFenced)
            {
                return;
            }

            if (TryPauseShortly())
            {
                _next += wasOpen ? 0 : 1;
                return;
            }

            _delay = isFenced ? _options.RedialMax : wasOpen ? _options.RedialMin : _delay;
            _next += wasOpen ? 0 : 1;
            Pause(jitter(_delay) + (wasOpen ? _patience : TimeSpan.Zero));
            _delay = Backoff.Next(_delay, _options.RedialMin, _options.RedialMax);
        }
    }

    /// <summary>
    /// Records whether the operating system refused an attempt. Returns true if no process listens at any address: each
    /// was refused, one at least twice, and the other store has not connected.
    /// </summary>
    public bool IsStopped(bool wasRefused)
    {
        lock (_gate)
        {
            _refused = wasRefused ? _refused + 1 : 0;
            return _refused > _addresses.Length && _accepted == 0;
        }
    }

    /// <summary>Ends <see cref="Wait"/>.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            Monitor.PulseAll(_gate);
        }
    }

    // A changed address is tried at once.
    private void Adopt(IEnumerable<StoreAddress> addresses)
    {
        _addresses = [.. addresses.Distinct()];
        _isChanged = true;
        _next = 0;
        _delay = _options.RedialMin;
        Pause(_patience);
    }

    // The first attempt after the loss of a connection does not wait.
    private bool TryPauseShortly()
    {
        if (_quick == 0)
        {
            return false;
        }

        Pause(_quick == QuickAttempts ? TimeSpan.Zero : _quickPause);
        _quick--;
        return true;
    }

    private void Pause(TimeSpan duration)
    {
        _pause = duration;
        _pausedAt = _time.GetTimestamp();
        Monitor.PulseAll(_gate);
    }
}
