using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Documents;
using Sampan.Operations.Views;
using Sampan.Secrets;

namespace Sampan.Operations;

/// <summary>The views of the console that show the records of services. Immutable.</summary>
internal sealed class ConsoleViews
{
    private const int SkippedMax = 3;

    private readonly FrozenDictionary<string, View> _views;

    private ConsoleViews(IEnumerable<View> views) =>
        _views = views.ToFrozenDictionary(view => view.Name, StringComparer.Ordinal);

    /// <summary>The views that need no packages of other projects.</summary>
    public static ConsoleViews Standard { get; } = new(
        [.. AlarmViews.All, .. SagaViews.All, .. DocumentViews.All, .. ServiceViews.All, .. LimitViews.All]);

    /// <summary>Returns a table with further views.</summary>
    internal ConsoleViews With(IEnumerable<View> more) => new(_views.Values.Concat(more));

    /// <summary>Returns a view, or null.</summary>
    internal View? Find(string name) => _views.GetValueOrDefault(name);

    /// <summary>Answers a request for a user, or throws a <see cref="ViewException"/>.</summary>
    /// <param name="view">The view.</param>
    /// <param name="fields">The request. Its field <c>root</c> is the prefix of the application's keys.</param>
    /// <param name="member">Calls the member as the user.</param>
    /// <param name="user">The user.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Ends the request.</param>
    internal static async Task<JsonObject> AnswerAsync(
        View view,
        IReadOnlyDictionary<string, string> fields,
        MemberInvoker member,
        ViewUser user,
        TimeProvider time,
        CancellationToken cancellation)
    {
        // The member itself waits for an election, and the console asks again.
        var options = new EtcdClientOptions { LearnsMembers = false, RequestTimeout = TimeSpan.Zero };
        options.Root = ViewFields.Of(fields).FindTyped("root")?.TrimEnd('/') ?? options.Root;
        if (options.Root is not ['/', _, ..])
        {
            throw new ViewException($"The root is '{PlainText.Name(options.Root)}'; it must be a prefix like /sampan.");
        }

        using var connection = new EtcdConnection(options, time, NullLogger.Instance, member);
        var skipped = new ConcurrentQueue<string>();
        connection.Warnings.Print = skipped.Enqueue;
        try
        {
            var request = new ViewRequest(fields, new ClusterAccess(connection, user.Name, time), user, cancellation);
            var answer = await view.AnswerAsync(request);
            answer["wrongRecords"] = ViewFields.ListOf(skipped.Take(SkippedMax));
            return answer;
        }
        catch (EtcdException failure)
        {
            var status = failure.Code is StatusCode.Unknown ? StatusCode.FailedPrecondition : failure.Code;
            throw new ViewException(failure.Message, failure) { Status = (int)status };
        }
        catch (PublishException failure)
        {
            throw failure.IsOutdated
                ? ViewException.Conflict(failure.Reason, failure)
                : new ViewException(failure.Reason, failure);
        }
        catch (SecretException failure)
        {
            throw new ViewException(failure.Message, failure);
        }
    }
}
