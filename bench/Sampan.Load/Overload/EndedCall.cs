namespace Sampan.Load.Overload;

/// <summary>A call, with the times at which it was due and ended, in seconds since its load began.</summary>
internal readonly record struct EndedCall(double Due, double End, Outcome Outcome);
