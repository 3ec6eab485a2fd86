using System.Security.Authentication;
using System.Security.Cryptography;
using Grpc.Core;

namespace Sampan.Connections;

/// <summary>Decides what a failed call means, and says it in words.</summary>
internal static class CallFailure
{
    /// <summary>Whether another attempt can succeed, perhaps at another member.</summary>
    public static bool IsTemporary(RpcException failure) => failure.StatusCode switch
    {
        StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled => true,
        // The connection broke during the call.
        StatusCode.Internal => failure.Status.DebugException is HttpRequestException or IOException,
        StatusCode.ResourceExhausted => failure.Status.Detail.Contains("too many requests", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>Whether the request certainly was not executed: it had no connection, or no valid token.</summary>
    public static bool HadNoEffect(RpcException failure) => NeedsLogin(failure)
        || failure.Status.DebugException is HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError,
        };

    /// <summary>Whether the call needs a new token: the old one has ended, or the cluster now requires users.</summary>
    public static bool NeedsLogin(RpcException failure) => failure.StatusCode == StatusCode.Unauthenticated
        || failure.Status.Detail is "etcdserver: user name is empty" or "etcdserver: revision of auth store is old";

    /// <summary>
    /// Whether the server closed the connection during the handshake of HTTP/2: it may use TLS, or require a
    /// certificate.
    /// </summary>
    public static bool IsFailedHandshake(Exception cause) =>
        // The library has no common type or code for this case, only the text.
        cause.Message.Contains("HTTP/2 handshake", StringComparison.Ordinal);

    /// <summary>Whether this side refused the server's certificate, or the server ended the handshake.</summary>
    public static bool IsOfTls(Exception? cause) => cause is not null
        && (cause is AuthenticationException or CryptographicException || IsFailedHandshake(cause)
            || IsOfTls(cause.InnerException));

    /// <summary>Why the call failed, without a period at the end.</summary>
    public static string ReasonOf(RpcException failure)
    {
        if (failure.Status.DebugException is not { } cause)
        {
            return failure.Status.Detail.Length > 0 ? failure.Status.Detail : $"{failure.StatusCode}";
        }

        for (; cause.InnerException is not null && !IsTlsRefusal(cause); cause = cause.InnerException)
        {
            if (IsFailedHandshake(cause))
            {
                return "the server closed the connection; it may use TLS (https://) or require a certificate";
            }
        }

        return cause.Message.TrimEnd('.');
    }

    /// <summary>Whether an exception says why TLS has failed. The runtime wraps those of our own checks.</summary>
    public static bool IsTlsRefusal(Exception cause) =>
        cause is AuthenticationException { InnerException: not AuthenticationException };
}
