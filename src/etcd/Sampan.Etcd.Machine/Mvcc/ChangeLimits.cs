namespace Sampan.Mvcc;

/// <summary>
/// How much a search for changes returns: at most this many changes and about this many bytes, but always at least one
/// whole revision.
/// </summary>
internal readonly record struct ChangeLimits(int CountMax, long BytesMax);
