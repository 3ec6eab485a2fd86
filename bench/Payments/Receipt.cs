namespace Payments;

/// <summary>The outgoing message.</summary>
public sealed record Receipt(int Number);
