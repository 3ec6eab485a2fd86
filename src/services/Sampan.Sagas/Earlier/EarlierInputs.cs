using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Records;

namespace Sampan.Earlier;

/// <summary>Reads the results that have only a hash of the exact JSON of their input.</summary>
internal static class EarlierInputs
{
    /// <summary>Whether a saga had this input. Applications and the cluster escape different characters.</summary>
    public static bool Matches(EndedSaga ended, JsonElement input)
    {
        var hash = SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(input, SagaJson.Readable.JsonElement));
        return string.Equals(ended.Input, Convert.ToHexStringLower(hash.AsSpan(0, 8)), StringComparison.Ordinal);
    }
}
