using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Records;

namespace Sampan.Earlier;

/// <summary>
/// The hash of the exact JSON of an input. Stored results can have only this hash, and version 0.4 cannot read a result
/// without it.
/// </summary>
internal static class EarlierInputs
{
    /// <summary>Returns the hash. Applications and the cluster escape different characters.</summary>
    public static string HashOf(JsonElement input) => Convert.ToHexStringLower(
        SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(input, SagaJson.Readable.JsonElement)).AsSpan(0, 8));

    /// <summary>Whether a saga had this input.</summary>
    public static bool Matches(EndedSaga ended, JsonElement input) =>
        string.Equals(ended.Input, HashOf(input), StringComparison.Ordinal);
}
