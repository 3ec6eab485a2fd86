namespace Sampan.Requests;

/// <summary>What one send means for the service at the request's address.</summary>
internal enum SendResult
{
    /// <summary>The service has not received the request.</summary>
    NotSent,

    /// <summary>The service may have processed the request, but its answer is missing.</summary>
    Unknown,

    /// <summary>The service has answered, perhaps with a redirect to a server that has then failed.</summary>
    Answered,
}
