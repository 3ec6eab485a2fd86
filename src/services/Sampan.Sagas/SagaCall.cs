using System.Globalization;
using System.Text;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Sampan.Calls;
using Sampan.Inbox;
using Sampan.Records;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// A call of a step or of its undo. Repeated calls have the same key. Endpoints take it as a parameter, which is read
/// from the header <c>Idempotency-Key</c>.
/// </summary>
public sealed class SagaCall
{
    /// <summary>The header with the key of a call.</summary>
    public const string HeaderName = "Idempotency-Key";

    /// <summary>The header with the tenant of a saga or a message.</summary>
    internal const string TenantHeaderName = Outbox.OutboxEntry.TenantHeader;

    private const string KeepHeaderName = "sampan-keep";
    private const string SinceHeaderName = "sampan-since";
    private const string Undo = "undo";
    private const string Final = "final";

    private InboxCall? _inbox;

    /// <summary>Creates a call. Create a new one for each arrival of the same request.</summary>
    /// <param name="saga">The UUID of the saga, or the key that a client repeats with each retry.</param>
    /// <param name="step">The name of the step or the operation.</param>
    /// <param name="isUndo">Whether this is the undo of the step.</param>
    /// <param name="isFinal">Whether the step must succeed, because an earlier one cannot be undone.</param>
    public SagaCall(string saga, string step, bool isUndo = false, bool isFinal = false) =>
        (Saga, Step, IsUndo, IsFinal) = (saga, step, isUndo, isFinal);

    /// <summary>Creates the call of a handler that runs its own transactions.</summary>
    internal SagaCall(InboxCall message)
        : this(message.Id, message.Step, isFinal: true) => _inbox = message;

    private SagaCall(string problem)
        : this(string.Empty, string.Empty) => Problem = problem;

    /// <summary>The UUID of the saga.</summary>
    public string Saga { get; }

    /// <summary>The name of the step.</summary>
    public string Step { get; }

    /// <summary>Whether this is the undo of the step.</summary>
    public bool IsUndo { get; }

    /// <summary>Whether this call confirms a reservation. Its step is then <c>NAME.confirm</c>.</summary>
    public bool IsConfirm => Inbox.Kind is InboxCall.Kinds.Step or InboxCall.Kinds.RequiredStep
        && Step.EndsWith(InboxCall.ConfirmSuffix, StringComparison.Ordinal);

    /// <summary>
    /// Whether the step must succeed, because an earlier one cannot be undone. If it is refused, it is called again.
    /// </summary>
    public bool IsFinal { get; }

    /// <summary>The value of the header: the same for each repetition of this call.</summary>
    public string Key => $"\"{Saga}/{Step}{(IsUndo ? $"/{Undo}" : IsFinal ? $"/{Final}" : string.Empty)}\"";

    /// <summary>
    /// The headers with which a step in code passes this call on to a service: the key, the tenant, and what the inbox
    /// needs for a saga that waits longer than four weeks.
    /// </summary>
    public IEnumerable<KeyValuePair<string, string>> Headers
    {
        get
        {
            yield return new(HeaderName, Key);
            if (Tenant is { } tenant)
            {
                yield return new(TenantHeaderName, tenant.ToString());
            }

            if (Keep > TimeSpan.Zero)
            {
                yield return new(KeepHeaderName, Math.Ceiling(Keep.TotalDays).ToString(CultureInfo.InvariantCulture));
            }

            if (Since is { } since)
            {
                yield return new(SinceHeaderName, since.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture));
            }
        }
    }

    /// <summary>
    /// The results of the steps that are done, for steps in code and for functions that create a body. An endpoint gets
    /// no results: it has only the body of its request.
    /// </summary>
    public SagaResults Results { get; internal init; } = SagaResults.None;

    /// <summary>How the saga ends, for the code or the body of its step at the end; otherwise null.</summary>
    public SagaResult? Outcome { get; internal init; }

    /// <summary>The tenant of the saga, in the application that executes it.</summary>
    internal Tenants.Tenant? Tenant { get; set; }

    /// <inheritdoc cref="InboxCall.Keep"/>
    internal TimeSpan Keep { get; set; }

    /// <inheritdoc cref="InboxCall.Since"/>
    internal DateTimeOffset? Since { get; set; }

    /// <summary>The call as an inbox records it.</summary>
    internal InboxCall Inbox => LazyInitializer.EnsureInitialized(ref _inbox, Describe);

    /// <summary>The response that answers this call; null unless it comes from <see cref="BindAsync"/>.</summary>
    internal CallResponse? Response { get; private set; }

    /// <summary>What the call asks for.</summary>
    internal CallKind Kind => this switch
    {
        { IsUndo: true } => CallKind.Undo,
        { IsConfirm: true } => CallKind.Confirm,
        _ => CallKind.Run,
    };

    /// <summary>Who has chosen the ID.</summary>
    internal InboxCall.Origins Origin { get; set; }

    /// <summary>The JSON options of the application; null for the defaults of ASP.NET Core.</summary>
    internal JsonSerializerOptions? Json { get; set; }

    /// <summary>Why the request is not the call of a saga; null if it is.</summary>
    internal string? Problem { get; }

    /// <summary>
    /// Reads the header of a request, for a controller or a gRPC service. Pass the call to
    /// <see cref="Transactions{TDatabase}"/>, which answers a wrong header with status 400. The response then reports
    /// a refusal or a failure of that transaction, even if the endpoint catches its exception.
    /// </summary>
    public static ValueTask<SagaCall> BindAsync(HttpContext httpContext)
    {
        ArgumentNullException.ThrowIfNull(httpContext);
        if (httpContext.Features.Get<SagaCall>() is not { } call)
        {
            call = Read(httpContext);
            call.Response = CallResponse.Watch(httpContext, call.Inbox.Uses);
            httpContext.Features.Set(call);
        }

        return ValueTask.FromResult(call);
    }

    /// <summary>Reads the headers of a request.</summary>
    internal static SagaCall Read(HttpContext request)
    {
        var call = Parse(request.Request.Headers[HeaderName].ToString());
        call.Origin = InboxCall.Origins.Remote;
        call.Json = LossWarnings.ForResults(request.RequestServices);
        call.Tenant = Tenants.Tenant.Parse(request.Request.Headers[TenantHeaderName]);
        if (uint.TryParse(request.Request.Headers[KeepHeaderName], CultureInfo.InvariantCulture, out var days))
        {
            call.Keep = TimeSpan.FromDays(Math.Min(days, SagaJson.WaitMax.TotalDays));
        }

        if (uint.TryParse(request.Request.Headers[SinceHeaderName], CultureInfo.InvariantCulture, out var seconds))
        {
            call.Since = DateTimeOffset.FromUnixTimeSeconds(seconds);
        }

        return call;
    }

    /// <summary>Throws unless this is a valid call of the kind that the application's code serves.</summary>
    internal void Require(CallKind kind)
    {
        if (FindMistake(kind) is not { } mistake)
        {
            Response?.RequireNotStarted();
            return;
        }

        if (Response is { IsGrpc: true })
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, mistake));
        }

        throw new WrongCallException(mistake);
    }

    /// <summary>Returns the exception with which a refusal of the inbox ends the application's code.</summary>
    internal Exception ExceptionOf(string refusal)
    {
        if (Response is { IsGrpc: true })
        {
            var trailers = new Metadata { { RefusalHeader.Name, RefusalHeader.ValueOf(refusal) } };
            return new RpcException(new Status(StatusCode.Aborted, refusal), trailers);
        }

        return new SagaRefusedException(refusal) { IsOfInbox = true };
    }

    /// <summary>Returns the answer of the application's code as the loop needs it.</summary>
    internal async Task<WorkResult> ResultOfAsync(Task<SagaAnswer> code)
    {
        var answer = await code.ConfigureAwait(false)
            ?? throw new InvalidOperationException("The step has returned null instead of a SagaAnswer.");
        if (!answer.IsDone)
        {
            return WorkResult.Refused(answer.Reason);
        }

        return answer.WriteResult is { } write ? WorkResult.DoneWith(() => write(Json)) : WorkResult.Done;
    }

    private InboxCall Describe()
    {
        var step = IsFinal ? InboxCall.Kinds.RequiredStep : InboxCall.Kinds.Step;
        return InboxCall.OfStep(IsUndo ? InboxCall.Kinds.Undo : step, Saga, Step, Origin, Keep, Since);
    }

    private string? FindMistake(CallKind kind)
    {
        if (Problem is not null)
        {
            return Problem;
        }

        // All requests without a key would be duplicates of the first one.
        if (string.IsNullOrWhiteSpace(Saga) || string.IsNullOrWhiteSpace(Step))
        {
            return $"The key of the call is {PlainText.Name(Key)}; it needs both an ID and the name of a step.";
        }

        if (Kind != kind)
        {
            return $"The call {PlainText.Name(Key)} needs {Kind}Async, but the code calls {kind}Async. Check IsUndo "
                + "and IsConfirm of the call, or compare the URLs of the saga.";
        }

        return null;
    }

    private static SagaCall Parse(string header)
    {
        var parts = header.Trim().Trim('"').Split('/');
        if (parts.Length is 2 or 3 && Guid.TryParse(parts[0], out _) && parts[1].Length > 0)
        {
            switch (parts.ElementAtOrDefault(2))
            {
                case null: return new SagaCall(parts[0], parts[1]);
                case Undo: return new SagaCall(parts[0], parts[1], isUndo: true);
                case Final: return new SagaCall(parts[0], parts[1], isFinal: true);
            }
        }

        return new SagaCall(
            $"The header {HeaderName} is {(header.Length == 0 ? "missing" : header)}. "
            + "A saga sends \"UUID/STEP\", \"UUID/STEP/undo\" or \"UUID/STEP/final\".");
    }
}
