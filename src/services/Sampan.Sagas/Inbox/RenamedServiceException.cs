namespace Sampan.Inbox;

/// <summary>An inbox has refused a <see cref="DerivedGroup"/>.</summary>
internal sealed class RenamedServiceException(string message) : InvalidOperationException(message);
