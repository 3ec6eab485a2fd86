namespace Sampan.Grpc;

/// <summary>The number of calls of a method, and their results, since the service was built.</summary>
internal sealed record GrpcMethodCalls
{
    /// <summary>The upper bounds of the buckets of <see cref="Durations"/>, those of etcd.</summary>
    public static IReadOnlyList<double> DurationBoundsSeconds { get; } =
        [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    /// <summary>The full name of the service.</summary>
    public required string Service { get; init; }

    /// <summary>The name of the method.</summary>
    public required string Method { get; init; }

    /// <summary>The kind of the method, as in metrics: unary, client_stream, server_stream or bidi_stream.</summary>
    public required string Kind { get; init; }

    /// <summary>The number of started calls.</summary>
    public required long Started { get; init; }

    /// <summary>
    /// The number of ended calls for each status that occurred. A call that its client aborted has the status
    /// CANCELLED.
    /// </summary>
    public required IReadOnlyList<KeyValuePair<GrpcStatusCode, long>> Ended { get; init; }

    /// <summary>The number of ended calls by duration; the last bucket has no upper bound.</summary>
    public IReadOnlyList<long> Durations { get; init; } = [];

    /// <summary>The sum of the durations of all ended calls.</summary>
    public TimeSpan DurationSum { get; init; }

    /// <summary>The bytes of the received gRPC messages.</summary>
    public long ReceivedBytes { get; init; }

    /// <summary>The bytes of the gRPC messages that were sent.</summary>
    public long SentBytes { get; init; }
}
