using System.Text;
using Sampan.Base;

namespace Sampan.Inbox;

/// <summary>
/// The IDs of messages whose sender has chosen none. Such an ID implies the type of its message, so an inbox needs no
/// second record for the type.
/// </summary>
/// <remarks>
/// The ID is a UUID of version 8 with 90 random bits. It ends with <c>5a</c> and 24 bits of the type's checksum. A
/// header could not replace this form, because an application can copy the ID to a message of another type.
/// </remarks>
internal static class GeneratedIds
{
    private const int Length = 36;
    private const int VersionIndex = 14;
    private const int MarkIndex = 28;
    private const string Mark = "5a";

    /// <summary>Returns a new ID for a message of a type.</summary>
    public static string Create(string type)
    {
        var random = Guid.NewGuid().ToString();
        return $"{random[..VersionIndex]}8{random[(VersionIndex + 1)..MarkIndex]}{EndOf(type)}";
    }

    /// <summary>Whether an ID has the form of <see cref="Create"/>.</summary>
    public static bool IsGenerated(string id) => id.Length == Length && id[VersionIndex] == '8'
        && id.AsSpan(MarkIndex).StartsWith(Mark, StringComparison.Ordinal) && Guid.TryParse(id, out _);

    /// <summary>Whether an ID was generated for this type.</summary>
    public static bool IsFor(string id, string type) =>
        IsGenerated(id) && id.EndsWith(EndOf(type), StringComparison.Ordinal);

    private static string EndOf(string type) => $"{Mark}{Crc32C.Of(Encoding.UTF8.GetBytes(type)) & 0xFF_FFFF:x6}";
}
