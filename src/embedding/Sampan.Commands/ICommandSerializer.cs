namespace Sampan;

/// <summary>
/// Encodes the commands, queries and results of an <see cref="IDurableState"/>, for example with Protocol Buffers. Any
/// thread. Sampan cannot see the properties of such values, so all versions of the application must read them alike.
/// </summary>
public interface ICommandSerializer
{
    /// <summary>Encodes a value. A retry with a <see cref="CommandId"/> must result in the same bytes.</summary>
    byte[] Serialize<T>(T value);

    /// <summary>Decodes a value, or throws an exception.</summary>
    T Deserialize<T>(ReadOnlyMemory<byte> bytes);
}
