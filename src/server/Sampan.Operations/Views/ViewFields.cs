using System.Globalization;
using System.Text.Json.Nodes;

namespace Sampan.Operations.Views;

/// <summary>The fields of a form or an address. An empty field counts as missing.</summary>
internal abstract class ViewFields(IReadOnlyDictionary<string, string> fields)
{
    /// <summary>The rows of one page.</summary>
    public const int RowsMax = 50;

    private const int ActionIdLength = 32;

    /// <summary>The random ID of a change. It stays the same when the user sends the change again.</summary>
    public string ActionId
    {
        get
        {
            var id = Require("actionId");
            return id.Length == ActionIdLength && id.All(char.IsAsciiHexDigitLower)
                ? id
                : throw new ViewException(
                    $"The field actionId is '{PlainText.Name(id)}'; it must be {ActionIdLength} hexadecimal digits.");
        }
    }

    /// <summary>Returns the fields of a request that needs no connection.</summary>
    public static ViewFields Of(IReadOnlyDictionary<string, string> fields) => new Plain(fields);

    /// <summary>Creates a JSON array.</summary>
    public static JsonArray ListOf(IEnumerable<JsonNode?> items) => new([.. items]);

    /// <summary>Creates a JSON array of texts.</summary>
    public static JsonArray ListOf(IEnumerable<string> texts) => ListOf(texts.Select(text => (JsonNode?)text));

    /// <summary>Returns a field exactly as it was sent, or null.</summary>
    public string? Find(string name) => fields.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;

    /// <summary>Returns a field that a person has typed, without white space around it; null if it is blank.</summary>
    public string? FindTyped(string name) => Find(name)?.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>Returns a field exactly as it was sent.</summary>
    public string Require(string name) => Find(name) ?? throw new ViewException($"The field {name} is empty.");

    /// <summary>Returns a field with a whole number, or null.</summary>
    public long? FindNumber(string name, long min = 0, long max = long.MaxValue)
    {
        if (FindTyped(name) is not { } text)
        {
            return null;
        }

        return long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw new ViewException(
                $"The field {name} is '{PlainText.Name(text)}'; it must be a whole number from {min} to {max}.");
    }

    /// <summary>Returns a field with a whole number.</summary>
    public long RequireNumber(string name, long min = 0, long max = long.MaxValue) =>
        FindNumber(name, min, max) ?? throw new ViewException($"The field {name} is empty.");

    /// <summary>Returns the page that begins at the field <c>page</c>, of the items that contain <c>q</c>.</summary>
    public (List<T> Items, int Total) SelectPage<T>(IEnumerable<T> items, Func<T, string> textOf, int size = RowsMax)
    {
        var wanted = FindTyped("q") ?? string.Empty;
        var found = items.Where(item => textOf(item).Contains(wanted, StringComparison.OrdinalIgnoreCase)).ToList();
        return ([.. found.Skip((int)FindSkipped(found.Count, size)).Take(size)], found.Count);
    }

    /// <summary>Describes the page of <see cref="SelectPage"/>.</summary>
    public JsonObject PageOf<T>(IEnumerable<T> items, Func<T, string> textOf, Func<T, JsonNode> describe)
    {
        var (page, total) = SelectPage(items, textOf);
        return PageOf(page.Select(describe), total);
    }

    /// <summary>Describes a page whose rows the caller has selected.</summary>
    public JsonObject PageOf(IEnumerable<JsonNode> rows, long total, int size = RowsMax)
    {
        var skipped = FindSkipped(total, size);
        return new()
        {
            ["rows"] = ListOf(rows),
            ["total"] = total,
            ["first"] = skipped + 1,
            ["previous"] = skipped > 0 ? $"{Math.Max(0, skipped - size)}" : null,
            ["next"] = skipped + size < total ? $"{skipped + size}" : null,
        };
    }

    /// <summary>Returns the number of rows before the page. If the list has shrunk, the page is its last one.</summary>
    public long FindSkipped(long total, int size)
    {
        var wanted = FindNumber("page") ?? 0;
        return wanted < total ? wanted : Math.Max(0, total - 1) / size * size;
    }

    private sealed class Plain(IReadOnlyDictionary<string, string> fields) : ViewFields(fields);
}
