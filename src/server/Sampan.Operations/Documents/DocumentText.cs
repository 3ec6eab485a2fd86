using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration.Json;
using Sampan.Documents;

namespace Sampan.Operations.Documents;

/// <summary>A text like <c>appsettings.json</c>, read in the same way as .NET applications read it.</summary>
/// <param name="Values">The values by their full names. Both <c>null</c> and <c>{}</c> are a null value.</param>
/// <param name="Shape">The <see cref="DocumentShape"/>.</param>
internal sealed record DocumentText(SortedDictionary<string, string?> Values, string Shape)
{
    // A stored value has at least the quotes of its name, a colon and a comma. An index has a colon and a digit.
    private const int ValueOverhead = 4, IndexLength = 2;

    private static readonly JsonReaderOptions _asTyped = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    /// <summary>Reads a text.</summary>
    /// <param name="text">The text.</param>
    /// <param name="source">What errors call the text, such as the path of a file.</param>
    /// <param name="sizeBytesMax">The limit for all values together with their full names.</param>
    /// <exception cref="PublishException">The text is wrong or too large; the message names the line.</exception>
    public static DocumentText Parse(string text, string source, int sizeBytesMax = DocumentPublisher.SizeBytesMax)
    {
        try
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            RequireFit(bytes, source, sizeBytesMax);
            using var file = new MemoryStream(bytes);
            var read = new JsonValues();
            read.Load(file);
            return new(SettingNames.Sort(read.All), DocumentShape.Of(text));
        }
        catch (JsonException exception)
        {
            throw Wrong(source, exception);
        }
        catch (FormatException exception)
        {
            throw new PublishException($"{source} cannot be imported: {exception.Message}");
        }
    }

    // Each value repeats the names of its sections, so a small text can need gigabytes. This counts without expanding.
    private static void RequireFit(byte[] text, string source, int sizeBytesMax)
    {
        var reader = new Utf8JsonReader(text, _asTyped);
        var sections = new Stack<(long NameLength, long SizeBefore)>();
        var nameLength = 0L;
        var size = 0L;
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.PropertyName:
                    nameLength = sections.Peek().NameLength + LengthOf(reader, text, source) + 1;
                    break;
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    sections.Push((nameLength, size));
                    nameLength += IndexLength;
                    break;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    (nameLength, var sizeBefore) = sections.Pop();
                    size += size == sizeBefore ? nameLength + ValueOverhead : 0;
                    break;
                default:
                    size += nameLength + LengthOf(reader, text, source) + ValueOverhead;
                    break;
            }

            if (size > sizeBytesMax)
            {
                throw new PublishException(
                    $"{source} is too large: at line {LineOf(reader, text)}, its values with their full names exceed "
                    + $"the limit of {sizeBytesMax} bytes.");
            }
        }
    }

    private static int LengthOf(in Utf8JsonReader reader, byte[] text, string source)
    {
        try
        {
            return reader.ValueIsEscaped ? reader.GetString()?.Length ?? 0 : reader.ValueSpan.Length;
        }
        catch (InvalidOperationException)
        {
            throw new PublishException(
                $"{source}, line {LineOf(reader, text)}: A \\u escape is half of a surrogate pair; write both halves, "
                + "or the character itself.");
        }
    }

    private static int LineOf(in Utf8JsonReader reader, byte[] text) =>
        text.AsSpan(0, (int)reader.TokenStartIndex).Count((byte)'\n') + 1;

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
