namespace Sampan.Secrets;

/// <summary>A key file, reader or secret that cannot be used. The message never quotes a key or a value.</summary>
internal sealed class SecretException(string message) : Exception(message);
