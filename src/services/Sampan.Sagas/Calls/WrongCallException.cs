using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Sampan.Transactional;

namespace Sampan.Calls;

/// <summary>A call has no valid key, or has reached the code for another kind of call.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the inbox creates it.")]
internal sealed class WrongCallException(string message) : InvalidOperationException(message), IRefusedRequest
{
    /// <inheritdoc/>
    public int? Status => StatusCodes.Status400BadRequest;
}
