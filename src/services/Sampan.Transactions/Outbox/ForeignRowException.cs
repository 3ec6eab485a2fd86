using System.Diagnostics.CodeAnalysis;

namespace Sampan.Outbox;

/// <summary>This application cannot send a row, but another service with the same database may.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the outbox creates it.")]
[SuppressMessage("Design", "CA1064", Justification = "It never leaves the relay.")]
internal sealed class ForeignRowException(string missing) : Exception($"this application does not have {missing}");
