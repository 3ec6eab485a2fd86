namespace Sampan.Queue.Machine.Records;

/// <summary>
/// Returns the messages of a batch without compression, or throws an <see cref="InvalidDataException"/>. The caller
/// supplies it, so that this project and the simulator need no compression libraries.
/// </summary>
/// <param name="compression">0 none, 1 gzip, 2 Snappy, 3 LZ4, 4 Zstandard.</param>
/// <param name="bytes">What follows the header of the batch.</param>
internal delegate ReadOnlyMemory<byte> Decompressor(int compression, ReadOnlyMemory<byte> bytes);
