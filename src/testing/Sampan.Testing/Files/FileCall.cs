namespace Sampan.Testing.Files;

/// <summary>A call of a file system, which is reported before it takes effect.</summary>
/// <param name="Number">The number of the call in this file system, starting with 1.</param>
/// <param name="Kind">The kind of the call.</param>
/// <param name="Path">The file or directory; for a rename, the old name.</param>
/// <param name="SizeBytes">The number of bytes to read or write; 0 for all other calls.</param>
internal readonly record struct FileCall(long Number, FileCallKind Kind, string Path, int SizeBytes);
