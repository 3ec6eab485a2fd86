namespace Sampan.Grpc;

/// <summary>The status of an ended call. The values are those of the gRPC protocol.</summary>
internal enum GrpcStatusCode
{
    /// <summary>The call succeeded.</summary>
    Ok = 0,

    /// <summary>The client canceled the call.</summary>
    Cancelled = 1,

    /// <summary>An error without further information.</summary>
    Unknown = 2,

    /// <summary>The request is invalid, regardless of the state of the server.</summary>
    InvalidArgument = 3,

    /// <summary>The deadline passed. The request may still have taken effect.</summary>
    DeadlineExceeded = 4,

    /// <summary>The requested object does not exist.</summary>
    NotFound = 5,

    /// <summary>The object to create already exists.</summary>
    AlreadyExists = 6,

    /// <summary>The client is authenticated, but has no permission for the request.</summary>
    PermissionDenied = 7,

    /// <summary>A limit was reached, for example of a quota, a size or a queue.</summary>
    ResourceExhausted = 8,

    /// <summary>
    /// The state of the server does not allow the request. A retry fails again, unless this state changes.
    /// </summary>
    FailedPrecondition = 9,

    /// <summary>The request conflicted with another one. A retry of the whole operation may succeed.</summary>
    Aborted = 10,

    /// <summary>A value is outside the current valid range.</summary>
    OutOfRange = 11,

    /// <summary>The server has no such method.</summary>
    Unimplemented = 12,

    /// <summary>An internal error of the server or the protocol.</summary>
    Internal = 13,

    /// <summary>The server is temporarily unavailable. The client can retry.</summary>
    Unavailable = 14,

    /// <summary>Data was permanently lost.</summary>
    DataLoss = 15,

    /// <summary>The client is not authenticated.</summary>
    Unauthenticated = 16,
}
