using System.CommandLine;
using System.Globalization;
using System.Net.Security;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Io;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Members;

/// <summary><c>sampan status</c>: shows a table of the stores.</summary>
internal static class StatusCommand
{
    private const int ReceiveBytesMax = 4 << 20;
    private const string AlarmOf = "memberID:";

    private static readonly TimeSpan _callTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeProvider _time = new BootTimeProvider();
    private static readonly JsonSerializerOptions _json = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private static readonly string[] _columns =
    [
        "endpoint", "name", "id", "role", "term", "index", "applied", "revision", "db size", "version", "healthy",
    ];

    private static readonly string[] _dispensable = ["applied", "id", "db size", "index", "term", "version"];

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForMembers();
        var command = new ExplainedCommand(
            "status",
            "Shows the role, progress and health of each member.",
            """
            The first lines say which parts accept writes, and how many more members may fail.
            A member is healthy if a linearizable read through it succeeds, and no critical
            problem affects its clients. The exit code is 1 if a member is not healthy, if the
            messages of writes cannot reach a topic, or if the endpoints are not one cluster.
            The problems of the cluster and active alarms are listed below the table. A narrow
            terminal shows fewer columns; files and pipes get all columns. Works with any etcd
            v3 server.
            Example:
              sampan status --endpoints 10.0.0.1:2379,10.0.0.2:2379
            """);
        var isJson = new Option<bool>("--json") { Description = "Prints the parts, members and problems as JSON." };
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table, or json for the same as --json.",
            HelpName = "format",
        };
        format.AcceptOnlyFromAmong("table", "json");
        command.Add(isJson);
        command.Add(format);
        connection.AddTo(command);
        command.SetAction((parsed, cancellation) =>
            RunAsync(connection, parsed, parsed.GetValue(isJson) || parsed.GetValue(format) is "json", cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        ConnectionOptions connection, ParseResult parsed, bool isJson, CancellationToken cancellation)
    {
        var (endpoints, tls) = (connection.EndpointsOf(parsed), connection.TlsOf(parsed));
        var (user, console) = (connection.UserOf(parsed), parsed.InvocationConfiguration);
        var rows = await Task.WhenAll(endpoints.Select(endpoint => RowAsync(endpoint, tls, LogInAsync, cancellation)));

        var split = EndpointHistory.FindSplit([.. rows.Select(row => row.History).OfType<EndpointHistory>()]);

        // A member that is cut off takes all others for stopped.
        var listing = Array.Exists(rows, row => row.HasLeader) ? rows.Where(row => row.HasLeader) : rows;
        var problems = listing.SelectMany(row => row.List.Problems).OrderByDescending(one => one.IsCritical)
            .DistinctBy(one => (one.Code, one.Subject)).ToArray();
        var margins = listing.Select(row => row.List).Where(list => list.Parts.Length > 0)
            .MinBy(list => list.Problems.Any(one => one.Code is "no_majority")) ?? StatusList.None;
        if (isJson)
        {
            await Running.WriteLineAsync(console.Output, JsonOf(rows, problems, margins));
        }
        else
        {
            foreach (var line in margins.MarginLines)
            {
                await Running.WriteLineAsync(console.Output, line);
            }

            Printing.WriteFitting(console.Output, _columns, [.. rows.Select(row => row.Cells)], _dispensable);
            var causes = Array.FindAll(problems, problem => !problem.IsConsequence);
            foreach (var problem in causes)
            {
                await Running.WriteLineAsync(console.Output, problem.Line);
            }

            await StatusAlarms.WriteMissingFilesAsync(
                console.Output, [.. rows.Where(row => row.List.LacksAlarmFile).Select(row => row["endpoint"])]);
            if (endpoints.Where((_, i) => rows[i].HasLeader).ToArray() is [_, ..] readable)
            {
                await StatusAlarms.WriteAsync(console.Output, readable, tls, user, causes, cancellation);
            }
        }

        foreach (var row in rows.Where(row => row.Failure.Length > 0))
        {
            await Running.FailAsync(console, $"{row["endpoint"]}: {row.Failure}");
        }

        if (split is not null)
        {
            return await Running.FailAsync(console, split);
        }

        if (Array.Find(problems, one => one is { IsCritical: true, IsOfTopic: true }) is { } ofTopic)
        {
            return await Running.FailAsync(console, ofTopic.Text);
        }

        return Array.TrueForAll(rows, row => row.Failure.Length == 0) ? 0 : Running.Failed;

        Task<Metadata> LogInAsync(GrpcChannel channel) =>
            connection.LogInAsync(channel, parsed, OptionsOf([], cancellation));
    }

    private static string JsonOf(Row[] rows, StatusProblem[] problems, StatusList margins)
    {
        var members = rows.Select(row => new JsonObject
        {
            ["endpoint"] = row["endpoint"],
            ["name"] = row["name"],
            ["id"] = row["id"],
            ["role"] = row["role"],
            ["version"] = row["version"],
            ["healthy"] = row.Failure.Length == 0,
            ["reason"] = row.Failure,
            ["lacksAlarmFile"] = row.List.LacksAlarmFile,
        });
        var status = new JsonObject
        {
            ["members"] = new JsonArray([.. members]),
            ["problems"] = new JsonArray([.. problems.Select(problem => problem.ToJson())]),
            ["parts"] = new JsonArray([.. margins.Parts.Select(part => part.DeepClone())]),
        };
        return PlainText.Json(status.ToJsonString(_json));
    }

    private static async Task<Row> RowAsync(
        Uri endpoint,
        SslClientAuthenticationOptions tls,
        Func<GrpcChannel, Task<Metadata>> logIn,
        CancellationToken cancellation)
    {
        using var channel = GrpcClient.Connect(endpoint, ReceiveBytesMax, tls);
        using var http = MemberRuns.OpenHttp(endpoint, tls, _callTimeout);
        using var lists = MemberRuns.OpenHttp(endpoint, tls, MemberRuns.CallTimeout);
        try
        {
            var headers = await logIn(channel);

            // Only a user with the right gets the names of topics in the list of problems.
            lists.DefaultRequestHeaders.Authorization =
                headers.GetValue("token") is { } token ? new("Bearer", token) : null;
            CallOptions Options() => OptionsOf(headers, cancellation);
            var status = await channel.CallAsync<StatusRequest, StatusResponse>(new StatusRequest(), Options());
            var problem = await ProblemAsync(channel, http, Options());
            var members = await channel.CallAsync<MemberListRequest, MemberListResponse>(
                new MemberListRequest(), Options());
            var isCurrent = problem.Length == 0;
            if (problem.Length == 0 && status.Errors.Count > 0)
            {
                problem = string.Join("; ", status.Errors.Select(WithIds));
            }

            var id = status.Header.MemberId;
            var name = members.Members.FirstOrDefault(member => member.ID == id)?.Name ?? string.Empty;
            var others = members.Members.Where(member => member.ID != id).Select(member => member.Name);
            var list = await StatusList.ReadAsync(lists, cancellation);
            if (problem.Length == 0 && list.Problems.FirstOrDefault(one => one.AffectsMember(others)) is { } own)
            {
                problem = own.Text;
            }


            // etcd's API reports the version of etcd.
            var version = await ReadFieldAsync(http, "/version", "sampan", cancellation) ?? status.Version;
            var listed = isCurrent ? members.Members.Select(member => member.ID).ToArray() : null;
            return new Row([
                endpoint.Authority, name, Printing.Id(id), RoleOf(status), $"{status.RaftTerm}", $"{status.RaftIndex}",
                $"{status.RaftAppliedIndex}", $"{status.Header.Revision}", Amounts.Bytes(status.DbSize),
                version, problem.Length == 0 ? "yes" : "no",
            ], problem, list, new(endpoint.Authority, status.Header.ClusterId, id, list.Process, listed));
        }
        catch (RpcException exception)
        {
            // A login needs a leader, but the list does not.
            var health = await ReadHealthAsync(http, cancellation);
            return new Row(
                [endpoint.Authority, .. _columns[2..].Select(_ => string.Empty), "no"],
                ReasonOf(exception, health),
                health is null ? StatusList.None : await StatusList.ReadAsync(lists, cancellation));
        }
    }

    // Like etcdctl, checks the health with a linearizable read.
    private static async Task<string> ProblemAsync(
        GrpcChannel channel, HttpClient http, CallOptions options)
    {
        try
        {
            var range = new RangeRequest { Key = ByteString.CopyFromUtf8("health") };
            await channel.CallAsync<RangeRequest, RangeResponse>(range, options);
            return string.Empty;
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.PermissionDenied)
        {
            // A quorum processed the request, so the store is healthy.
            return string.Empty;
        }
        catch (RpcException exception)
        {
            return ReasonOf(exception, await ReadHealthAsync(http, options.CancellationToken));
        }
    }

    // Returns why the store is not healthy, which a failed call does not say; null if it does not answer.
    private static Task<string?> ReadHealthAsync(HttpClient http, CancellationToken cancellation) =>
        ReadFieldAsync(http, "/health", "reason", cancellation);

    private static async Task<string?> ReadFieldAsync(
        HttpClient http, string path, string field, CancellationToken cancellation)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(path, UriKind.Relative), cancellation);
            var text = await answer.Content.ReadAsStringAsync(cancellation);
            using var parsed = JsonDocument.Parse(text);
            return parsed.RootElement.TryGetProperty(field, out var value) ? value.GetString() : null;
        }
        catch (HttpRequestException)
        {
            // The store does not accept connections.
        }
        catch (JsonException)
        {
            // The answer is not that of a store.
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The store did not answer in time.
        }

        return null;
    }

    private static string ReasonOf(RpcException failure, string? health) =>
        health is { Length: > 0 } ? health : GrpcClient.ReasonOf(failure) switch
        {
            "etcdserver: user name is empty" => $"The cluster needs a user: {UserArgument.HowToGive}.",
            var other => other,
        };

    // etcd writes the IDs in alarms in decimal, and all others in hexadecimal.
    private static string WithIds(string error) => string.Join(' ', error.Trim().Split(' ').Select(word =>
        word.StartsWith(AlarmOf, StringComparison.Ordinal)
            && ulong.TryParse(word.AsSpan(AlarmOf.Length), CultureInfo.InvariantCulture, out var id)
            ? AlarmOf + Printing.Id(id)
            : word));

    private static string RoleOf(StatusResponse status) =>
        status.Leader == 0 ? "no leader"
        : status.Leader == status.Header.MemberId ? "leader"
        : status.IsLearner ? "learner"
        : "follower";

    private static CallOptions OptionsOf(Metadata headers, CancellationToken cancellation) =>
        new(headers, (_time.GetUtcNow() + _callTimeout).UtcDateTime, cancellation);

    // The failure is empty if the member is healthy.
    private readonly record struct Row(string[] Cells, string Failure, StatusList List, EndpointHistory? History = null)
    {
        public bool HasLeader => this["role"] is "leader" or "follower";

        public string this[string column] => Cells[Array.IndexOf(_columns, column)];
    }
}
