namespace Sampan.Queue.Machine.Repairs;

/// <summary>A repair needs the result of <see cref="QueueMachineFactory.ReadCopy"/> on another store.</summary>
/// <param name="Source">The position of that store in the caller's list.</param>
/// <param name="PositionBytes">The position in the file.</param>
internal readonly record struct CopyRequest(int Source, int PositionBytes);
