namespace Sampan.Grpc;

/// <summary>Ends a call with a status other than OK. A handler throws it, and the server sends the status.</summary>
internal sealed class GrpcException : Exception
{
    /// <summary>Creates an exception with a status and a message.</summary>
    /// <param name="code">Anything but <see cref="GrpcStatusCode.Ok"/>.</param>
    /// <param name="message">The message for the client, as one sentence.</param>
    public GrpcException(GrpcStatusCode code, string message)
        : this(code, message, inner: null)
    {
    }

    /// <summary>Creates an exception with a status, a message and a cause, which is not sent to the client.</summary>
    /// <param name="code">Anything but <see cref="GrpcStatusCode.Ok"/>.</param>
    /// <param name="message">The message for the client, as one sentence.</param>
    /// <param name="inner">The cause, for the log of this process.</param>
    /// <exception cref="ArgumentOutOfRangeException">The code is OK.</exception>
    public GrpcException(GrpcStatusCode code, string message, Exception? inner)
        : base(message, inner)
    {
        if (code == GrpcStatusCode.Ok)
        {
            throw new ArgumentOutOfRangeException(nameof(code), code, "OK is not an error; return a response instead.");
        }

        Code = code;
    }

    /// <summary>The status, which is never OK.</summary>
    public GrpcStatusCode Code { get; }

    /// <summary>
    /// Further trailers, which are sent with the status. Names are lower case; a name that ends in <c>-bin</c> holds
    /// base64.
    /// </summary>
    public IReadOnlyList<KeyValuePair<string, string>> Trailers { get; init; } = [];
}
