namespace Sampan.Transactional;

/// <summary>An exception that <see cref="RefusalResponses"/> turns into the response of its request.</summary>
internal interface IRefusedRequest
{
    /// <summary>The status of the response; null if the exception is an error of the application.</summary>
    int? Status { get; }
}
