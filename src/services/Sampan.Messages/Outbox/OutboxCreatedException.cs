using System.Diagnostics.CodeAnalysis;

namespace Sampan.Outbox;

/// <summary>A transaction has missed the table of the outbox, which exists now. Its next attempt can succeed.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the outbox creates it.")]
[SuppressMessage("Design", "CA1064", Justification = "Applications have no reason to catch it.")]
internal sealed class OutboxCreatedException(Exception failure)
    : Exception("The table sampan_outbox was missing, and has been created. Retry the transaction.", failure);
