using Microsoft.AspNetCore.Http;
using Sampan.Transactional;

namespace Sampan;

/// <summary>A step refuses to run. Its changes are rolled back, and the saga undoes its earlier steps.</summary>
public sealed class SagaRefusedException : Exception, IRefusal, IRefusedRequest
{
    /// <summary>Refuses without a reason.</summary>
    public SagaRefusedException()
    {
    }

    /// <summary>Refuses for a reason that the result of the saga contains.</summary>
    public SagaRefusedException(string message)
        : base(message)
    {
    }

    /// <summary>Refuses because of another exception.</summary>
    public SagaRefusedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <inheritdoc/>
    string IRefusal.Refusal => Message;

    /// <inheritdoc/>
    int? IRefusedRequest.Status => IsOfInbox ? StatusCodes.Status422UnprocessableEntity : null;

    /// <summary>Whether an inbox has refused the call, so that its transaction is known to have no effect.</summary>
    internal bool IsOfInbox { get; init; }
}
