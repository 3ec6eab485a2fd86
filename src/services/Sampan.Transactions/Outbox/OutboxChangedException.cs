using System.Diagnostics.CodeAnalysis;

namespace Sampan.Outbox;

/// <summary>A transaction has missed a table of the outbox. Its next attempt finds or creates it.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the outbox creates it.")]
[SuppressMessage("Design", "CA1064", Justification = "Applications have no reason to catch it.")]
internal sealed class OutboxChangedException(Exception failure)
    : Exception("A table of the outbox was missing. Retry the transaction.", failure);
