namespace Sampan.Transactional;

/// <summary>
/// An exception with which code refuses its work, or a result that can. The transaction then rolls back.
/// </summary>
internal interface IRefusal
{
    /// <summary>Why the work is refused; null if it is not.</summary>
    string? Refusal { get; }
}
