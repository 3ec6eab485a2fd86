using System.Globalization;
using Microsoft.AspNetCore.Http;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Health;

namespace Sampan.Server.Page;

/// <summary>
/// Answers <c>/ui/members/ID/metrics</c> and similar paths for other members, so that a browser needs only one address.
/// The question has no user, so in a cluster with users, the answer has no names of topics. Any thread.
/// </summary>
internal sealed class PageRelay
{
    // The position of a path is part of the wire format.
    private static readonly string[] _paths = ["metrics", "health", "problems"];
    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(4);

    private readonly StoreHost _host;
    private RequestDelegate? _answer;

    /// <summary>Creates it for a store that has not started.</summary>
    public PageRelay(StoreHost host)
    {
        _host = host;
        host.Questions.AnswerLater(Question.Page, question => AnswerAsync(question.Byte()));
    }

    /// <summary>Begins to answer other members, with the plain HTTP endpoints of this one.</summary>
    public void Serve(RequestDelegate answer) => _answer = answer;

    /// <summary>Answers the request of a browser. The path is what follows <c>/ui/members</c>.</summary>
    public async Task AskAsync(HttpContext http, string path)
    {
        var members = _host.StatusOf(EtcdGroup.Id)?.Configuration.Members.ToArray() ?? [];
        if (path.Split('/') is not ["", var text, var name] || Array.IndexOf(_paths, name) is not (>= 0 and var kind)
            || !ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            || !Array.Exists(members, member => member.Store.Value == id))
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var answers = await _host.Questions.AskAsync([id], Question.Page, [(byte)kind], _timeLimit, http.RequestAborted)
            .ConfigureAwait(false);
        var answer = answers.GetValueOrDefault(id, []);
        http.Response.StatusCode = answer.Length > 0 ? StatusCodes.Status200OK : StatusCodes.Status502BadGateway;
        http.Response.ContentType = "text/plain; charset=utf-8";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        await http.Response.Body.WriteAsync(answer, http.RequestAborted).ConfigureAwait(false);
    }

    private async Task<byte[]> AnswerAsync(byte kind)
    {
        using var body = new MemoryStream();
        if (_answer is { } answer && kind < _paths.Length)
        {
            using var limit = new CancellationTokenSource(_timeLimit, _host.Time);
            var http = new DefaultHttpContext { RequestAborted = limit.Token };
            (http.Request.Method, http.Request.Path, http.Response.Body) = (HttpMethods.Get, $"/{_paths[kind]}", body);
            await answer(http).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return body.ToArray();
    }
}
