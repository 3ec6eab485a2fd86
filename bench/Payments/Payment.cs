namespace Payments;

/// <summary>The incoming message.</summary>
public sealed record Payment(int Number, int Account, long Cents);
