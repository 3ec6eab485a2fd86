namespace Sampan.Outbox;

/// <summary>Says that a context has an outbox.</summary>
/// <param name="Type">The class of the context.</param>
internal sealed record OutboxContext(Type Type);
