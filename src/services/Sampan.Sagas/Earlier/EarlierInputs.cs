using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Records;

namespace Sampan.Earlier;

/// <summary>The hash of the exact JSON of an input. The results of early versions have only this hash.</summary>
internal static class EarlierInputs
{
    /// <summary>Returns the hash. Applications and the cluster escape different characters.</summary>
    public static string HashOf(JsonElement input) => Convert.ToHexStringLower(
        SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(input, SagaJson.Readable.JsonElement)).AsSpan(0, 8));
}
