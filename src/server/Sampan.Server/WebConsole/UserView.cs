using System.Text;
using System.Text.Json.Nodes;
using Sampan.Base;

namespace Sampan.Server.WebConsole;

/// <summary>Tells users which keys they may read.</summary>
internal static class UserView
{
    /// <summary>The view.</summary>
    public static MemberView Ranges => new("user/ranges", request => Task.FromResult(request.PageOf(
        request.User?.Reads.Ranges ?? [], range => Encoding.UTF8.GetString(range.Start.Span), Describe)));

    private static JsonObject Describe(KeyRange range) => new()
    {
        ["start"] = Convert.ToBase64String(range.Start.Span),
        ["end"] = range.IsUnbounded ? null : Convert.ToBase64String(range.End.Span),
        ["kind"] = KindOf(range),
    };

    private static string KindOf(KeyRange range)
    {
        if (range.End.Span.SequenceEqual(KeyRange.Prefix(range.Start).End.Span))
        {
            return "prefix";
        }

        return range.End.Span.SequenceEqual(KeyRange.Of(range.Start.Span).End.Span) ? "key" : "range";
    }
}
