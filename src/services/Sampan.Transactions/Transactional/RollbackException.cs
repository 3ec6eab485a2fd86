using System.Diagnostics.CodeAnalysis;

namespace Sampan.Transactional;

/// <summary>Rolls back a transaction whose code has returned a refusal. It never reaches the application.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the loops create it.")]
[SuppressMessage("Design", "CA1064", Justification = "Applications never get it.")]
internal sealed class RollbackException(string reason) : Exception(reason), IRefusal
{
    /// <inheritdoc/>
    public string Refusal => Message;
}
