using System.Net;
using System.Net.Sockets;

namespace Sampan.TestSupport.Network;

/// <summary>The network between a client and a member, with faults.</summary>
public sealed class Link : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly Task _accepting;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly List<Connection> _connections = [];
    private Uri _target;
    private bool _isOpen = true;
    private bool _isSilent;
    private Func<byte[], bool> _isHeld = _ => false;
    private TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Link(Uri target)
    {
        _target = target;
        _listener.Start();
        Address = $"http://{_listener.LocalEndpoint}";
        _accepting = AcceptAsync();
    }

    /// <summary>What the client connects to.</summary>
    public string Address { get; }

    /// <summary>Returns the least delay in each direction of a connection, by the first bytes of its client.</summary>
    public Func<byte[], TimeSpan> DelayOf { get; init; } = _ => TimeSpan.Zero;

    /// <summary>Closes all connections and refuses new ones, until <see cref="Open"/>.</summary>
    public void Cut()
    {
        lock (_gate)
        {
            _isOpen = false;
        }

        Break();
    }

    /// <summary>Accepts connections again that work, perhaps to another member.</summary>
    public void Open(Uri? target = null)
    {
        lock (_gate)
        {
            (_isOpen, _isSilent, _target) = (true, false, target ?? _target);
        }
    }

    /// <summary>Closes all connections.</summary>
    public void Break() => Each(connection => connection.Close());

    /// <summary>Drops everything that the member sends over the existing connections, which stay open.</summary>
    public void Silence() => Each(connection => connection.IsSilent = true);

    /// <summary>The same for connections that begin before <see cref="Open"/>.</summary>
    public void SilenceNew()
    {
        lock (_gate)
        {
            _isSilent = true;
        }
    }

    /// <summary>
    /// Delays both directions of present and future connections until the next call. The function selects them by the
    /// first bytes of their client.
    /// </summary>
    public void Hold(Func<byte[], bool> isHeld)
    {
        lock (_gate)
        {
            _released.SetResult();
            (_isHeld, _released) = (isHeld, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        _listener.Stop();
        Break();
        await _accepting;
        _end.Dispose();
    }

    private Task WaitWhileHeldAsync(byte[] greeting)
    {
        lock (_gate)
        {
            return _isHeld(greeting) ? _released.Task : Task.CompletedTask;
        }
    }

    private void Each(Action<Connection> change)
    {
        lock (_gate)
        {
            _connections.ForEach(change);
        }
    }

    private async Task AcceptAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            Connection? connection = null;
            try
            {
                var client = await _listener.AcceptTcpClientAsync(_end.Token);
                Uri target;
                lock (_gate)
                {
                    if (!_isOpen)
                    {
                        client.Dispose();
                        continue;
                    }

                    target = _target;
                }

                client.NoDelay = true;
                var member = new TcpClient { NoDelay = true };
                connection = new Connection(this, client, member);
                await member.ConnectAsync(target.Host, target.Port, _end.Token);
                lock (_gate)
                {
                    connection.IsSilent = _isSilent;
                    _connections.Add(connection);
                }

                connection.Start();
            }
            catch (Exception exception) when (exception is OperationCanceledException or SocketException)
            {
                // The test has ended, or the member refuses connections.
                connection?.Close();
            }
        }
    }

    private sealed class Connection(Link link, TcpClient client, TcpClient member)
    {
        private volatile bool _isSilent;
        private volatile byte[]? _greeting;

        public bool IsSilent
        {
            set => _isSilent = value;
        }

        public void Start()
        {
            _ = CopyAsync(client, member, () => false);
            _ = CopyAsync(member, client, () => _isSilent);
        }

        public void Close()
        {
            client.Dispose();
            member.Dispose();
        }

        private async Task CopyAsync(TcpClient from, TcpClient to, Func<bool> isDropped)
        {
            var buffer = new byte[16 * 1024];
            try
            {
                while (await from.GetStream().ReadAsync(buffer) is > 0 and var length)
                {
                    await link.WaitWhileHeldAsync(_greeting ??= buffer[..length]);
                    await Task.Delay(link.DelayOf(_greeting), TimeProvider.System, CancellationToken.None);
                    if (!isDropped())
                    {
                        await to.GetStream().WriteAsync(buffer.AsMemory(0, length));
                    }
                }
            }
            catch (Exception exception) when (exception is IOException or ObjectDisposedException
                or InvalidOperationException)
            {
                // One side has closed the connection, so the other one is closed too.
            }

            await link.WaitWhileHeldAsync(_greeting ?? []);
            Close();
        }
    }
}
