using System.Text.Json;
using System.Text.Json.Nodes;

namespace Sampan.Cli.Members;

/// <summary>What a member knows of the margins and problems of its cluster. It needs no user and no majority.</summary>
internal sealed class StatusList(JsonObject? json)
{
    /// <summary>The list of a server that has none, as etcd.</summary>
    public static StatusList None { get; } = new(json: null);

    /// <summary>The problems.</summary>
    public StatusProblem[] Problems { get; } = [.. ItemsOf(json, "problems").Select(item => new StatusProblem(item))];

    /// <summary>The margin of each part.</summary>
    public JsonObject[] Parts { get; } = [.. ItemsOf(json, "parts")];

    /// <summary>Identifies the process of the member; null if the server sends no list.</summary>
    public string? Process => json?["process"]?.ToString();

    /// <summary>Whether the member states that it has no setting <c>alarm-file</c>.</summary>
    public bool LacksAlarmFile => $"{json?["hasAlarmFile"]}" is "false";

    /// <summary>The margins for a terminal: one line for all parts that have the same.</summary>
    public IEnumerable<string> MarginLines => Parts.GroupBy(DescribeMargin, StringComparer.Ordinal)
        .Select(same => PlainText.Line($"{same.Key}: {string.Join(", ", same.Select(part => part["part"]))}"));

    /// <summary>Reads the list of a member.</summary>
    public static async Task<StatusList> ReadAsync(HttpClient member, CancellationToken cancellation)
    {
        try
        {
            var text = await member.GetStringAsync(new Uri("/problems", UriKind.Relative), cancellation);
            return new(JsonNode.Parse(text) as JsonObject);
        }
        catch (Exception exception) when (exception is HttpRequestException or JsonException)
        {
            // The server has no such path, or a proxy passes only gRPC.
            return None;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            var problem = new JsonObject
            {
                ["code"] = "no_list",
                ["severity"] = "warning",
                ["subject"] = member.BaseAddress?.Authority,
                ["text"] = $"{member.BaseAddress?.Authority} did not send its list of problems in time.",
                ["advice"] = "Run the command again.",
            };
            return new(new JsonObject { ["problems"] = new JsonArray(problem) });
        }
    }

    private static IEnumerable<JsonObject> ItemsOf(JsonObject? json, string name) =>
        (json?[name] as JsonArray ?? []).OfType<JsonObject>();

    private static string DescribeMargin(JsonObject part)
    {
        var failures = $"{part["survives"]}" switch
        {
            "0" => "no further failure",
            "1" => "1 more failure",
            var count => $"{count} more failures",
        };
        return $"{part["writes"]}" switch
        {
            "accepted" => $"Accepts writes, and survives {failures}",
            "limited" => $"Can refuse writes, and survives {failures}",
            _ => "Writes fail",
        };
    }
}
