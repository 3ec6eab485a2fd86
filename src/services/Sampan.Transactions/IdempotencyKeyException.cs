using Microsoft.AspNetCore.Http;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// The idempotency key of a request is missing or invalid, or another request has used it. The code has not run. If
/// the exception leaves an endpoint, the response has the status 400, or 422 for a key that is in use.
/// </summary>
public sealed class IdempotencyKeyException : Exception, IRefusedRequest
{
    /// <summary>An exception without a message.</summary>
    public IdempotencyKeyException()
    {
    }

    /// <summary>An exception with a message.</summary>
    public IdempotencyKeyException(string message)
        : base(message)
    {
    }

    /// <summary>An exception with its cause.</summary>
    public IdempotencyKeyException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Whether a different request has used the key.</summary>
    public bool IsReused { get; init; }

    /// <inheritdoc/>
    int? IRefusedRequest.Status =>
        IsReused ? StatusCodes.Status422UnprocessableEntity : StatusCodes.Status400BadRequest;
}
