using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration.Json;
using Sampan.Documents;

namespace Sampan.Operations.Documents;

/// <summary>A text like <c>appsettings.json</c>, read in the same way as .NET applications read it.</summary>
/// <param name="Values">The values by their full names.</param>
/// <param name="Shape">The <see cref="DocumentShape"/>.</param>
internal sealed record DocumentText(SortedDictionary<string, string?> Values, string Shape)
{
    /// <summary>Reads a text. Errors name its source, such as the path of a file.</summary>
    /// <exception cref="PublishException">The text is wrong; the message names the line.</exception>
    public static DocumentText Parse(string text, string source)
    {
        try
        {
            using var file = new MemoryStream(Encoding.UTF8.GetBytes(text));
            var read = new JsonValues();
            read.Load(file);

            // Sections without a value of their own are also listed.
            return new(SettingNames.Sort(read.All.Where(value => value.Value is not null)), DocumentShape.Of(text));
        }
        catch (JsonException exception)
        {
            throw Wrong(source, exception);
        }
        catch (FormatException exception)
        {
            throw exception.InnerException is JsonException cause
                ? Wrong(source, cause)
                : new PublishException($"{source} cannot be imported: {exception.Message}");
        }
    }

    // The library counts from 0, and repeats the position at the end of its message.
    private static PublishException Wrong(string source, JsonException cause)
    {
        var reason = cause.Message.Split(" LineNumber:")[0];
        return new PublishException(
            $"{source}, line {cause.LineNumber + 1}, column {cause.BytePositionInLine + 1}: {reason}");
    }

    // IConfiguration.AsEnumerable searches all values for the children of each one, which takes quadratic time.
    private sealed class JsonValues() : JsonStreamConfigurationProvider(new JsonStreamConfigurationSource())
    {
        public IEnumerable<KeyValuePair<string, string?>> All => Data;
    }
}
