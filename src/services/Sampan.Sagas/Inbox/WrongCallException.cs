using System.Diagnostics.CodeAnalysis;

namespace Sampan.Inbox;

/// <summary>A call has no valid key, or has reached the code for another kind of call.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the inbox creates it.")]
internal sealed class WrongCallException(string message) : InvalidOperationException(message);
