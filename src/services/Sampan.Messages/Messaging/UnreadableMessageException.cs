using System.Diagnostics.CodeAnalysis;

namespace Sampan.Messaging;

/// <summary>
/// No handler of this instance can read a message. It is no rejection, because another version may be able to.
/// </summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the package creates it.")]
[SuppressMessage("Design", "CA1064", Justification = "It is thrown before a handler is called.")]
internal sealed class UnreadableMessageException(string message) : Exception(message);
