using System.Text.Json;
using System.Text.Json.Nodes;

namespace Sampan.Cli.Members;

/// <summary>An item of a member's list of problems. The list needs neither a user nor a majority.</summary>
internal sealed class StatusProblem(JsonObject json)
{
    /// <summary>The kind of the problem.</summary>
    public string Code => $"{json["code"]}";

    /// <summary>The name of a member, a part or a limit.</summary>
    public string Subject => $"{json["subject"]}";

    /// <summary>Whether requests fail.</summary>
    public bool IsCritical => $"{json["severity"]}" is "critical";

    /// <summary>What is wrong, for a terminal.</summary>
    public string Text => PlainText.Line($"{json["text"]}");

    /// <summary>The whole problem, for a terminal.</summary>
    public string Line => PlainText.Line($"{json["severity"]}: {json["text"]} {json["advice"]}");

    /// <summary>Returns all fields that the member has sent.</summary>
    public JsonNode ToJson() => json.DeepClone();

    /// <summary>Reads the list of a member. It is empty if the server has none, as etcd.</summary>
    public static async Task<StatusProblem[]> ReadAsync(HttpClient member, CancellationToken cancellation)
    {
        try
        {
            var text = await member.GetStringAsync(new Uri("/problems", UriKind.Relative), cancellation);
            var items = (JsonNode.Parse(text) as JsonObject)?["problems"] as JsonArray ?? [];
            return [.. items.OfType<JsonObject>().Select(item => new StatusProblem(item))];
        }
        catch (Exception exception) when (exception is HttpRequestException or JsonException)
        {
            // The server has no such path, or a proxy passes only gRPC.
            return [];
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return
            [
                new(new JsonObject
                {
                    ["code"] = "no_list",
                    ["severity"] = "warning",
                    ["subject"] = member.BaseAddress?.Authority,
                    ["text"] = $"{member.BaseAddress?.Authority} did not send its list of problems in time.",
                    ["advice"] = "Run the command again.",
                }),
            ];
        }
    }
}
