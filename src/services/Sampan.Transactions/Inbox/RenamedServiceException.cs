namespace Sampan.Inbox;

/// <summary>An inbox has refused a <see cref="HandlerGroupName"/>.</summary>
internal sealed class RenamedServiceException(string message) : InvalidOperationException(message);
