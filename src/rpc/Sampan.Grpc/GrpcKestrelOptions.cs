namespace Sampan.Grpc;

/// <summary>Limits and timeouts of connections.</summary>
internal sealed record GrpcKestrelOptions
{
    /// <summary>The time without data after which a connection is pinged.</summary>
    public TimeSpan KeepAlivePingDelay { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time without an answer to a ping after which the connection is closed.</summary>
    public TimeSpan KeepAlivePingTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// The time after which a connection without calls is closed. It is long, because gRPC clients keep their
    /// connections open.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The time in which a new connection must send the first bytes, which identify its protocol.</summary>
    public TimeSpan PrefaceTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The maximum number of concurrent calls on one connection. HTTP/2 reports it to the clients, which delay further
    /// calls until others have ended. An open call uses some kilobytes, and causes an exception when its connection
    /// breaks.
    /// </summary>
    public int StreamsPerConnectionMax { get; init; } = 4096;

    /// <summary>
    /// The maximum number of connections. Further ones are closed immediately. A connection with HTTP/1.1 counts twice,
    /// because it is passed to another endpoint. Each connection uses a file descriptor of the process, so the limit
    /// should leave some for other purposes.
    /// </summary>
    public long ConnectionsMax { get; init; } = long.MaxValue;

    /// <summary>
    /// The number of received bytes of a connection that no call has read yet. This does not limit the memory that a
    /// connection can use: a call that waits for the end of a message has read everything before it, so the window is
    /// opened again. <see cref="GrpcServerOptions.BodyBytesMax"/> limits the memory. At least 65,535.
    /// </summary>
    public int ConnectionWindowBytes { get; init; } = 4 << 20;

    /// <summary>The same limit for one call. At least 65,535.</summary>
    public int StreamWindowBytes { get; init; } = 1 << 20;

    /// <summary>Checks the values.</summary>
    /// <exception cref="ArgumentException">A value is invalid. The message names it.</exception>
    public void Validate()
    {
        RequireLonger(KeepAlivePingDelay, TimeSpan.FromSeconds(1), nameof(KeepAlivePingDelay));
        RequireLonger(KeepAlivePingTimeout, TimeSpan.FromSeconds(1), nameof(KeepAlivePingTimeout));
        RequireLonger(IdleTimeout, TimeSpan.FromSeconds(1), nameof(IdleTimeout));
        RequireLonger(PrefaceTimeout, TimeSpan.FromMilliseconds(1), nameof(PrefaceTimeout));
        RequireBetween(StreamsPerConnectionMax, (1, 1 << 28), nameof(StreamsPerConnectionMax));
        RequireBetween(ConnectionsMax, (1, long.MaxValue), nameof(ConnectionsMax));
        RequireBetween(ConnectionWindowBytes, (65_535, int.MaxValue), nameof(ConnectionWindowBytes));
        RequireBetween(StreamWindowBytes, (65_535, int.MaxValue), nameof(StreamWindowBytes));
    }

    private static void RequireLonger(TimeSpan value, TimeSpan least, string name)
    {
        if (value < least || value > TimeSpan.FromDays(20))
        {
            throw new ArgumentException($"{name} is {value}; allowed is {least} to 20 days.", name);
        }
    }

    private static void RequireBetween(long value, (long Least, long Most) bounds, string name)
    {
        if (value < bounds.Least || value > bounds.Most)
        {
            throw new ArgumentException($"{name} is {value}; allowed is {bounds.Least} to {bounds.Most}.", name);
        }
    }
}
