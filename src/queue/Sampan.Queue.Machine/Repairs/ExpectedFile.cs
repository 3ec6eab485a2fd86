namespace Sampan.Queue.Machine.Repairs;

/// <summary>What the state said about a file at one time. Later commands only append to these bytes.</summary>
internal readonly record struct ExpectedFile(
    string Name, PartitionId Partition, long BaseOffset, long EndOffset, int BatchBytes, int LengthBytes, uint Crc);
