namespace Sampan.Limits.Counts;

/// <summary>The times of the permits of one write, in Unix milliseconds.</summary>
/// <param name="Begin">When the write was planned.</param>
/// <param name="Deadline">Until when a request may get them, so that they count for a whole window.</param>
/// <param name="End">When they stop counting.</param>
internal readonly record struct PermitTerm(long Begin, long Deadline, long End);
