using Grpc.Core;

namespace Sampan;

/// <summary>The cluster refused a request, or no member answered.</summary>
public sealed class EtcdException : Exception
{
    /// <summary>Creates an exception without a code.</summary>
    public EtcdException()
    {
    }

    /// <summary>Creates an exception without a code.</summary>
    public EtcdException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception without a code.</summary>
    public EtcdException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Creates an exception for a failed call.</summary>
    internal EtcdException(string message, StatusCode code, Exception? cause = null)
        : base(message, cause) => Code = code;

    /// <summary>The code of the last answer; <see cref="StatusCode.Unavailable"/> if no member answered.</summary>
    public StatusCode Code { get; } = StatusCode.Unknown;

    /// <summary>Whether the same request can succeed later.</summary>
    public bool IsRetryable => Code == StatusCode.Unavailable;

    /// <summary>
    /// Whether no member refused the connection or the request, but none answered in time. If this process gets little
    /// processor time, it can be the cause.
    /// </summary>
    internal bool IsTimeout { get; init; }

    /// <summary>Whether the user or password is wrong or missing, or the user lacks a permission.</summary>
    internal bool IsAccessDenied => Code == StatusCode.PermissionDenied || Message
        is "etcdserver: user name is empty" or "etcdserver: authentication failed, invalid user ID or password";
}
