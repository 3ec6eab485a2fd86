namespace Sampan.Server.Gateways.Registry;

/// <summary>A change of a key of the registry.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">Its new value; null if it was deleted.</param>
internal readonly record struct RegistryChange(string Key, ReadOnlyMemory<byte>? Value);
