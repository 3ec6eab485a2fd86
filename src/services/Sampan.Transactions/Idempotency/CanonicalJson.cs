using System.Text.Json;

namespace Sampan.Idempotency;

/// <summary>Writes JSON without its notation. Hashes of the text are stored, so it must never change.</summary>
internal static class CanonicalJson
{
    /// <summary>Returns a text that is the same for all JSON with the same values.</summary>
    public static string Of(JsonElement value) => value.ValueKind switch
    {
        // Members that a reader takes for the same one keep their order, because the last one counts.
        JsonValueKind.Object => "{" + string.Join(',', value.EnumerateObject()
            .OrderBy(member => member.Name, StringComparer.OrdinalIgnoreCase)
            .Select(member => $"{Quote(member.Name)}:{Of(member.Value)}")) + "}",
        JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(Of))}]",
        JsonValueKind.String => Quote(value.ToString()),
        JsonValueKind.Number => TrimZeros(value.GetRawText()),
        _ => value.GetRawText(),
    };

    private static string Quote(string text) => $"\"{Uri.EscapeDataString(text)}\"";

    // Parsing the number would round it.
    private static string TrimZeros(string number) =>
        number.Contains('.', StringComparison.Ordinal) && !number.AsSpan().ContainsAny('e', 'E')
            ? number.TrimEnd('0').TrimEnd('.')
            : number;
}
