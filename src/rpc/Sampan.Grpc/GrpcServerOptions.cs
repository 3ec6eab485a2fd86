namespace Sampan.Grpc;

/// <summary>The limits for the calls of a server.</summary>
internal sealed record GrpcServerOptions
{
    /// <summary>The default of <see cref="CallsMax"/>.</summary>
    public const int UsualCallsMax = 1 << 16;

    /// <summary>
    /// The maximum size of a request message in bytes, before and after decompression. A larger one is answered with
    /// RESOURCE_EXHAUSTED before it is read.
    /// </summary>
    public required int ReceiveBytesMax { get; init; }

    /// <summary>
    /// Responses of at least this many bytes are compressed if the client compressed its request. For smaller ones,
    /// compression is not worth its cost. <see cref="int.MaxValue"/> disables it.
    /// </summary>
    public int CompressFromBytes { get; init; } = 1024;

    /// <summary>
    /// The limit for the bytes of all open requests, from their arrival to the end of their calls. Messages below 16
    /// KiB are not counted. A call that exceeds the limit is answered with RESOURCE_EXHAUSTED.
    /// </summary>
    public long BodyBytesMax { get; init; } = 256L << 20;

    /// <summary>The same limit for the calls of one connection.</summary>
    public long ConnectionBodyBytesMax { get; init; } = 128L << 20;

    /// <summary>
    /// The time in which the request of a unary method must arrive. After it, the call is answered with
    /// DEADLINE_EXCEEDED.
    /// </summary>
    public TimeSpan ReceiveTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Whether <see cref="GrpcCall.ClientName"/> has the common name of the client's certificate. If not, it is null.
    /// </summary>
    public bool HasClientNames { get; init; } = true;

    /// <summary>The trailers of a call that a limit refuses before its handler runs.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> RefusalTrailers { get; init; } = [];

    /// <summary>The maximum number of concurrent calls. Further ones are answered with RESOURCE_EXHAUSTED.</summary>
    public int CallsMax { get; init; } = UsualCallsMax;

    /// <summary>
    /// The time in which the client of a unary method must read a response above 64 KiB, in addition to the time that
    /// <see cref="SendBytesPerSecondMin"/> allows. After it, the call is reset and its memory is released.
    /// </summary>
    public TimeSpan SendTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The minimum rate at which the client must read such a response.</summary>
    public int SendBytesPerSecondMin { get; init; } = 64 * 1024;

    internal TimeSpan SendTimeOf(int bytes) =>
        SendTimeout + TimeSpan.FromSeconds((double)bytes / SendBytesPerSecondMin);

    /// <summary>Checks the values.</summary>
    /// <exception cref="ArgumentException">A value is invalid. The message names it.</exception>
    public void Validate()
    {
        Require(ReceiveBytesMax, 1, nameof(ReceiveBytesMax));
        Require(CompressFromBytes, 0, nameof(CompressFromBytes));
        Require(SendBytesPerSecondMin, 1, nameof(SendBytesPerSecondMin));
        Require(BodyBytesMax, ReceiveBytesMax, nameof(BodyBytesMax));
        Require(ConnectionBodyBytesMax, ReceiveBytesMax, nameof(ConnectionBodyBytesMax));
        RequireTime(SendTimeout, nameof(SendTimeout));
        RequireTime(ReceiveTimeout, nameof(ReceiveTimeout));
        Require(CallsMax, 1, nameof(CallsMax), "calls");
    }

    private static void RequireTime(TimeSpan value, string setting)
    {
        if (value < TimeSpan.FromMilliseconds(1) || value > TimeSpan.FromDays(1))
        {
            throw new ArgumentException($"{setting} is {value}; allowed is a millisecond to a day.", setting);
        }
    }

    private static void Require(long value, long least, string setting, string unit = "bytes")
    {
        if (value < least)
        {
            throw new ArgumentException($"{setting} is {value}; allowed is {least} or more {unit}.", setting);
        }
    }
}
